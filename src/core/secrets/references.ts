/**
 * A mask would change what a later command reads back. So stored data refers to a credential instead: by its variable, as in `***{API_KEY}`, or
 * without one by a digest, as in `***{#1f0c9a7e}`. Different values then stay different. A case must find the value again, so
 * there the digest follows the name of its file, as in `***{config/local.json#1f0c9a7e}`.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { Case } from '../run.js';
import { UsageError } from '../usage-error.js';
import { mapStrings } from '../values.js';
import { addSecret, MASK, secretsOfFiles } from './known-secrets.js';
import { privateCredentialsIn } from './private-values.js';

const REFERENCE = /\*\*\*\{(\w+)(?:\.\d+)?\}/g;
const FILE_REFERENCE = /\*\*\*\{([^\s{}#]+)#[\da-f]+\}/g;
const ANY_REFERENCE = /\*\*\*\{(?:\w+(?:\.\d+)?|[^\s{}#]*#[\da-f]+)\}/g;
const DIGEST_LENGTH = 8;

const secretsByReference = new Map<string, string>();

const byDigest = (value: string, file = ''): string =>
  `${MASK}{${encodeURI(file).replaceAll('#', '%23')}#${bytesToHex(sha256(utf8ToBytes(value))).slice(0, DIGEST_LENGTH)}}`;

/** For a variable that a later command can read too. Of two values with one name, the reference stands for the first. */
export function noteVariable(name: string, value: string): void {
  for (const [nth, secret] of privateCredentialsIn(name, value).entries()) {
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
  const whole = JSON.stringify([run.workload, run.faults]);
  const ofFiles = [...secretsOfFiles()]
    .filter(([value]) => whole.includes(JSON.stringify(value).slice(1, -1)))
    .map(([value, file]) => [byDigest(value, file), value] as const);
  const longestFirst = [...secretsByReference, ...ofFiles].sort(([, one], [, other]) => other.length - one.length);
  return changed(run, (text) => longestFirst.reduce((rest, [reference, secret]) => rest.replaceAll(secret, reference), text));
}

let valuesOfFile: (file: string) => readonly string[] = () => [];

/** @param read gets a path that is relative to the project. */
export function readPrivateValuesBy(read: (file: string) => readonly string[]): void {
  valuesOfFile = read;
}

/** Throws UsageError if a variable or a value of a file is missing. @param owner names the case in that error */
export function withoutReferences(run: Case, owner: string): Case {
  const valueOf = (reference: string, encoded: string): string => {
    const file = decodeURIComponent(encoded);
    const value = valuesOfFile(file).find((one) => byDigest(one, file) === reference);
    if (value !== undefined) return value;
    throw new UsageError(`${owner} needs a value of '${file}', which was not saved because Git ignores that file; use the same file here`);
  };
  const secretOf = (reference: string, name: string): string => {
    const secret = secretsByReference.get(reference);
    if (secret !== undefined) return secret;
    throw new UsageError(
      `${owner} needs the credential in the variable ${name}, which was not saved; set it in the environment or in .env`,
    );
  };
  return changed(run, (text) => text.replace(REFERENCE, secretOf).replace(FILE_REFERENCE, valueOf));
}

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
