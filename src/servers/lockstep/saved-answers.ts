/**
 * Answers as case files keep them. Each is found and encrypted by a key that only the same run can compute, from everything that was asked
 * before it. So an answer never serves another question, and a credential that a program has stored cannot be read from the file.
 */
import { createCipheriv, createHash } from 'node:crypto';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { ServerAnswers } from '../../core/run.js';

const SHARED_NAME = 'kelpie-dst.server-answers';
const ID_LENGTH = 16;
/** Each key encrypts one answer. */
const COUNTER = Buffer.alloc(16);
const NO_DICTIONARY = Buffer.alloc(0);

let saved = getEnvironmentData(SHARED_NAME) as ServerAnswers | undefined;

/** For the runs of this thread, and of the threads that it starts from now on. */
export function useSavedAnswers(answers: ServerAnswers): void {
  saved = { ...saved, ...answers };
  setEnvironmentData(SHARED_NAME, saved);
}

export const hasSavedAnswers = (): boolean => saved !== undefined;

export const keyOf = (...parts: readonly string[]): string => createHash('sha256').update(parts.join('\0')).digest('hex');

const idOf = (key: string): string => keyOf('id', key).slice(0, ID_LENGTH);

/** It decrypts too. */
const encrypted = (key: string, bytes: Buffer): Buffer => createCipheriv('aes-256-ctr', Buffer.from(key, 'hex'), COUNTER).update(bytes);

const optionsOf = (dictionary: Buffer): { dictionary?: Buffer } => (dictionary.length === 0 ? {} : { dictionary });

/** An entry of `ServerAnswers`. @param dictionary earlier answers, which this one mostly repeats */
export function sealed(key: string, answer: string, dictionary: Buffer = NO_DICTIONARY): readonly [id: string, content: string] {
  return [idOf(key), encrypted(key, deflateRawSync(answer, optionsOf(dictionary))).toString('base64')];
}

/** Undefined if there is none, or it is damaged. */
export function savedAnswer(key: string, dictionary: Buffer = NO_DICTIONARY): string | undefined {
  const content = saved?.[idOf(key)];
  if (content === undefined) return undefined;
  try {
    const answer = inflateRawSync(encrypted(key, Buffer.from(content, 'base64')), optionsOf(dictionary)).toString();
    JSON.parse(answer);
    return answer;
  } catch {
    return undefined;
  }
}
