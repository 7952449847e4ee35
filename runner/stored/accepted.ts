/** Accepted ids are digests, so no reader can convert one. A report pairs one that accepts nothing with the failures that it may have named. */
import { type Spelling, WORD } from '../../src/core/message-form.js';

/** Up to 0.11.0, ids ignored marks and single letters of every script. So one id could fit several failures in Hindi or Chinese. Names of clients counted. */
export const FORMER_SPELLING: Spelling = { word: WORD, letter: /^\p{L}$/u };
/** Only a message with one of these can have had another id. */
export const OTHER_SPELLING = /[\p{Lo}\p{M}]/u;

const GROUP_ID = /^(.*)\/([^/]*)-[\da-f]{8}@(.*)$/;

/**
 * Whether both name the same check with the same needs. Their scenarios are not compared.
 * In 0.9.0, a step of a drill that could not go on was a crash.
 */
export function mayNameGroup(stored: string, id: string): boolean {
  const [, , storedCheck, storedNeeds] = GROUP_ID.exec(stored) ?? [];
  const [, , check, needs] = GROUP_ID.exec(id) ?? [];
  if (needs === undefined || needs !== storedNeeds) return false;
  return check === storedCheck || (storedCheck === 'crash' && check === 'answers-fit-requests');
}

const requestOf = (id: string): string | undefined => /^[^/]*\/(.*?)(?:#\d+|@.*)?$/.exec(id)?.[1];

/** Whether both name the same request or rule. Up to 0.5.0, some findings of `races` had another kind. */
export const mayNameFinding = (stored: string, id: string): boolean => requestOf(stored) === requestOf(id);
