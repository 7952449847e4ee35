/** Masks the credentials that a node knows by their values. Errors may quote them, and go on to callers, models, the log and the store. */
import { MASK } from '../core/secrets/known-secrets.js';
import { credentialsIn } from '../core/secrets/named-values.js';

/** Shorter values, such as the placeholder key of a local server, would match ordinary words. */
const CHARACTERS_MIN = 6;

export type WithoutCredentials = (text: string) => string;

/** Also finds them in JSON and in URLs. */
export function masking(credentials: readonly string[]): WithoutCredentials {
  const spellings = credentials
    .filter((credential) => credential.length >= CHARACTERS_MIN)
    .flatMap((credential) => {
      const inJson = JSON.stringify(credential).slice(1, -1);
      return [credential, inJson, inJson.replaceAll('/', '\\/'), encodeURIComponent(credential)];
    });
  return (text) => spellings.reduce((rest, spelling) => rest.replaceAll(spelling, MASK), text);
}

/** The value without a scheme such as `Bearer`, and the password of `Basic`. */
export function credentialsOfHeader(value: string): readonly string[] {
  const credential = value.trim().replace(/^\w+ +/, '');
  if (!/^\s*basic /i.test(value)) return [credential];
  const pair = Buffer.from(credential, 'base64').toString();
  return [credential, pair.slice(pair.indexOf(':') + 1)];
}

/** Those of the variables whose names or URLs show that they are credentials. */
export const credentialsOfEnvironment = (): readonly string[] =>
  Object.entries(process.env).flatMap(([name, value = '']) => credentialsIn(name, value));
