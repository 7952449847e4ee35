/** Files such as `.env`, `.env.test` and `prod.env`, read for the credentials that output must not show. */
import { parseEnv } from 'node:util';

/** Templates have no real values. */
export const isEnvFile = (name: string): boolean => /^\.env\.|\.env$/.test(name) && !/\b(?:example|sample|template|dist)\b/.test(name);

export function variablesIn(content: Uint8Array): readonly (readonly [name: string, value: string])[] {
  // The decoder drops a byte order mark. Unlike Node's parser, dotenv also ends a line at a bare CR.
  const text = new TextDecoder().decode(content).replaceAll(/\r\n?/g, '\n');
  return Object.entries(parseEnv(text) as Record<string, string>);
}
