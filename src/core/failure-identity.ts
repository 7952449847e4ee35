/** The identity of a failure: its check and its place in the user's code. Users store it, so it never changes. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { messageForm, WORD } from './message-form.js';
import type { Caveat, Violation } from './run.js';
import { withoutSecrets } from './secrets/known-secrets.js';

export const IDENTITY = /^[\da-f]{8}$/;

export const shortDigest = (parts: readonly unknown[]): string => bytesToHex(sha256(utf8ToBytes(JSON.stringify(parts)))).slice(0, 8);

/** A simulation may state one check for each host, under a name such as "east has every member". */
export const withoutHosts = (check: string, hosts: readonly string[]): string =>
  hosts.includes(check) ? check : check.replace(WORD, (word) => (hosts.includes(word) ? '#' : word));

export type FailedCheck = Pick<Violation, 'invariant' | 'finding' | 'place' | 'seen'>;

/** A vague place may stand for many checks, as in a loop over rules. Only there does the message count. */
export function checkIdentity({ invariant, finding, place, seen }: FailedCheck, hosts: readonly string[]): string {
  const message = place?.isVague === true ? withoutSecrets(seen, () => '0') : '';
  return shortDigest([withoutHosts(invariant, hosts), finding, place?.id, messageForm(invariant, message, hosts)]);
}

export const wentPast = (check: string): Caveat => ({
  id: `went-past/${check}`,
  text: `The run went on past an accepted failure of '${check}'.`,
});
