/** Files such as `.env`, `.env.test` and `prod.env`, read for the credentials that output must not show. */
import { parseEnv } from 'node:util';

/** Templates have no real values. */
export const isEnvFile = (name: string): boolean => /^\.env\.|\.env$/.test(name) && !/\b(?:example|sample|template|dist)\b/.test(name);

export function variablesIn(content: Uint8Array): readonly (readonly [name: string, value: string])[] {
  // The decoder drops a byte order mark.
  return Object.entries(parseEnv(new TextDecoder().decode(content)) as Record<string, string>);
}
