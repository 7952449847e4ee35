/** The bearer token of the HTTP front, from a file or an environment variable. */
import { ConfigError } from '../../../real/node-config.js';
import { readText } from '../../../real/text-file.js';
import type { HttpSettings } from '../../../real/http-settings.js';
import { messageOf } from '../../../core/values.js';

const TOKEN = /^[\x21-\x7e]{16,1000}$/;

/** Undefined when the front needs none. `file` is the configuration in errors. Throws ConfigError. */
export async function readToken(file: string, { tokenFile, tokenFromEnvironment }: HttpSettings): Promise<string | undefined> {
  const refuse = (field: string, problem: string): never => {
    throw new ConfigError(file, [{ field: `http.${field}`, problem }]);
  };
  // The message does not show what was found, since it may be a secret.
  const checked = (field: string, token: string): string =>
    TOKEN.test(token) ? token : refuse(field, 'expected a token of 16 to 1000 printable characters without spaces');
  if (tokenFromEnvironment !== undefined) {
    const token = process.env[tokenFromEnvironment];
    return token === undefined
      ? refuse('tokenFromEnvironment', `the environment variable ${tokenFromEnvironment} is not set`)
      : checked('tokenFromEnvironment', token);
  }
  if (tokenFile === undefined) return undefined;
  const text = await readText(tokenFile).catch((error: unknown) => refuse('tokenFile', `cannot be read: ${messageOf(error)}`));
  return checked('tokenFile', text.trim());
}
