/** Reads a secret that a configuration names by a file or an environment variable: the HTTP token, or the secret of the node port. */
import { messageOf } from '../core/values.js';
import { ConfigError } from './node-config.js';
import { isSecret, SECRET_FORM } from './shared-secret.js';
import { readText } from '../text/text-file.js';

interface SecretSource {
  /** The settings are this with `File` and with `FromEnvironment`. */
  readonly setting: 'http.token' | 'secret';
  readonly file: string | undefined;
  readonly variable: string | undefined;
}

/** Undefined when neither is set. `config` names the configuration in errors. Throws ConfigError. */
export async function readSecret(config: string, { setting, file, variable }: SecretSource): Promise<string | undefined> {
  const refuse = (problem: string): never => {
    throw new ConfigError(config, [{ field: `${setting}${variable === undefined ? 'File' : 'FromEnvironment'}`, problem }]);
  };
  // The message does not show what was found, since it may be a secret.
  const checked = (found: string): string =>
    isSecret(found) ? found : refuse(`expected a ${setting === 'secret' ? 'secret' : 'token'} of ${SECRET_FORM}`);
  if (variable !== undefined) return checked(process.env[variable] ?? refuse(`the environment variable ${variable} is not set`));
  if (file === undefined) return undefined;
  const text = await readText(file).catch((error: unknown) => refuse(`cannot be read: ${messageOf(error)}`));
  return checked(text.trim());
}
