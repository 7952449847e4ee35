/** A case is the input of a replay, so a mask would change its run. It gets a reference to the variable instead, as in `***{API_KEY}`. */
import type { Case } from '../run.js';
import { UsageError } from '../usage-error.js';
import { mapStrings } from '../values.js';
import { addSecret, MASK } from './known-secrets.js';
import { credentialsIn } from './named-values.js';

const REFERENCE = /\*\*\*\{(\w+)(?:\.\d+)?\}/g;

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
