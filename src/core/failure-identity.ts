/** The identity of a failure: its check and its place in the user's code. No message is part of it. Users store it, so it never changes. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { Caveat, Violation } from './run.js';

export const IDENTITY = /^[\da-f]{8}$/;
export const WORD = /[\p{L}\d_]+(?:[.-][\p{L}\d_]+)*/gu;

export const shortDigest = (parts: readonly unknown[]): string => bytesToHex(sha256(utf8ToBytes(JSON.stringify(parts)))).slice(0, 8);

/** A simulation may state one check for each host, under a name such as "east has every member". */
export const withoutHosts = (check: string, hosts: readonly string[]): string =>
  hosts.includes(check) ? check : check.replace(WORD, (word) => (hosts.includes(word) ? '#' : word));

export type FailedCheck = Pick<Violation, 'invariant' | 'finding' | 'place'>;

export const checkIdentity = ({ invariant, finding, place }: FailedCheck, hosts: readonly string[]): string =>
  shortDigest([withoutHosts(invariant, hosts), finding, place?.id]);

export const wentPast = (check: string): Caveat => ({
  id: `went-past/${check}`,
  text: `The run went on past an accepted failure of '${check}'.`,
});
