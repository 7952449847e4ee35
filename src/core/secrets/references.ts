/**
 * A mask would change what a later command reads back. So stored data refers to a credential instead: by its variable, as in `***{API_KEY}`, or
 * without one by a digest, as in `***{#1f0c9a7e}`. Different values then stay different.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { Case } from '../run.js';
import { UsageError } from '../usage-error.js';
import { mapStrings } from '../values.js';
import { addSecret, MASK } from './known-secrets.js';
import { credentialsIn } from './named-values.js';

const REFERENCE = /\*\*\*\{(\w+)(?:\.\d+)?\}/g;
const ANY_REFERENCE = /\*\*\*\{(?:\w+(?:\.\d+)?|#[\da-f]+)\}/g;
const DIGEST_LENGTH = 8;

const secretsByReference = new Map<string, string>();

/** For a variable that a later command can read too. Of two values with one name, the reference stands for the first. */
export function noteVariable(name: string, value: string): void {
  for (const [nth, secret] of credentialsIn(name, value).entries()) {
    addSecret(secret);
    const reference = `${MASK}{${name}${nth === 0 ? '' : `.${nth}`}}`;
    if (/^\w+$/.test(name) && !secretsByReference.has(reference)) secretsByReference.set(reference, secret);
  }
}

/** The other fields have only numbers and ids. */
const changed = (run: Case, change: (text: string) => string): Case => ({
  ...run,
  workload: mapStrings(run.workload, change),
  faults: mapStrings(run.faults, change),
});

export function withReferences(run: Case): Case {
  const longestFirst = [...secretsByReference].sort(([, one], [, other]) => other.length - one.length);
  return changed(run, (text) => longestFirst.reduce((rest, [reference, secret]) => rest.replaceAll(secret, reference), text));
}

/** Throws UsageError if a variable is missing. @param owner names the case in that error */
export function withoutReferences(run: Case, owner: string): Case {
  const secretOf = (reference: string, name: string): string => {
    const secret = secretsByReference.get(reference);
    if (secret !== undefined) return secret;
    throw new UsageError(
      `${owner} needs the credential in the variable ${name}, which was not saved; set it in the environment or in .env`,
    );
  };
  return changed(run, (text) => text.replace(REFERENCE, secretOf));
}

const byDigest = (value: string): string => `${MASK}{#${bytesToHex(sha256(utf8ToBytes(value))).slice(0, DIGEST_LENGTH)}}`;

export function referenceTo(found: string): string {
  for (const [reference, secret] of secretsByReference) if (secret === found) return reference;
  return byDigest(found);
}

/** The values by their references, for a reader that knows which values may occur. */
export const referencesTo = (values: readonly string[]): ReadonlyMap<string, string> => new Map(values.map((one) => [byDigest(one), one]));

/** Stored data with the credentials that this command has. Other references stay, so that no reader needs a variable that it does not use. */
export function restored<T>(data: T, others?: ReadonlyMap<string, string>): T {
  const secretOf = (reference: string): string => secretsByReference.get(reference) ?? others?.get(reference) ?? reference;
  return mapStrings(data, (text) => text.replace(ANY_REFERENCE, secretOf));
}

export const referencesIn = (text: string): readonly string[] => text.match(ANY_REFERENCE) ?? [];

export const withPlainMasks = (text: string): string => text.replace(ANY_REFERENCE, MASK);

/** Whether some values for the references of the stored text make it the plain one. */
export function mayStandFor(stored: string, plain: string): boolean {
  const parts = stored.split(ANY_REFERENCE).map((part) => part.replace(/[^\w\s]/g, '\\$&'));
  return new RegExp(`^${parts.join('.+')}$`).test(plain);
}
