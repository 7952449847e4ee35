/** The identity of a failure: its check, its place in the user's code, and the variable words of its message. Users store it, so it never changes. */
import { sha256 } from '@noble/hashes/sha2.js';
import { utf8ToBytes } from '@noble/hashes/utils.js';
import { ANY_SCRIPT, messageForm, type Spelling, WORD } from './message-form.js';
import type { Caveat, Run, Violation } from './run.js';
import { withoutSecrets } from './secrets/known-secrets.js';

export const IDENTITY = /^[\da-f]{8}$/;

export const shortDigest = (parts: readonly unknown[]): string =>
  sha256(utf8ToBytes(JSON.stringify(parts)))
    .toHex()
    .slice(0, 8);

/** A simulation may state one check for each host, under a name such as "east has every member". */
export const withoutHosts = (check: string, hosts: readonly string[]): string =>
  hosts.includes(check) ? check : check.replace(WORD, (word) => (hosts.includes(word) ? '#' : word));

export type FailedCheck = Pick<Violation, 'invariant' | 'finding' | 'place' | 'seen' | 'seenInIds'> & Pick<Run, 'uncaught'>;

const formOf = ({ invariant, seen, seenInIds = seen }: FailedCheck, hosts: readonly string[], spelling: Spelling): readonly string[] =>
  messageForm(
    invariant,
    withoutSecrets(seenInIds, () => '0'),
    hosts,
    spelling,
  );

const identityWith = ({ invariant, finding, place }: FailedCheck, hosts: readonly string[], words: readonly string[]): string =>
  shortDigest([withoutHosts(invariant, hosts), finding, place?.id, words]);

/** By the place alone. The message counts only if none of the code at the place has written it. */
export const placeIdentity = (check: FailedCheck, hosts: readonly string[], spelling = ANY_SCRIPT): string =>
  identityWith(check, hosts, check.place?.isVague === true ? formOf(check, hosts, spelling) : []);

/**
 * One place may stand for many checks, as in a loop. So the words of a message count, except those that are constant in its code.
 * @param otherHosts see `Run.otherHosts`.
 */
export function checkIdentity(
  check: FailedCheck,
  hosts: readonly string[],
  spelling = ANY_SCRIPT,
  otherHosts: readonly string[] = [],
): string {
  const wording = check.place?.wording;
  if (wording === undefined) return placeIdentity(check, hosts, spelling);
  // An uncaught error has its host and its name before its message.
  const name = /^.*?: /.exec(check.uncaught?.line ?? '')?.[0];
  const around = name === undefined ? '' : `${check.uncaught?.host} crashed: ${name}`;
  const constant = new Set(`${wording} ${around}`.match(spelling.word)?.flatMap((word) => messageForm('assert', word, hosts, spelling)));
  return identityWith(
    check,
    hosts,
    formOf(check, [...hosts, ...otherHosts], spelling).filter((word) => !constant.has(word)),
  );
}

export const wentPast = (check: string): Caveat => ({
  id: `went-past/${check}`,
  text: `The run went on past an accepted failure of '${check}'.`,
});
