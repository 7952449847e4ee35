/** Reads from each commit that the simulated database applies which journals and marks of unfinished operations come and go. */
import type { TraceEvent } from '../src/core/trace.js';
import type { Witness } from '../src/core/witness.js';
import { repeatPrefixes, unfinishedPrefixes } from '../src/kelpie/storage/keys.js';

export type JournalChange = {
  /** As `actor/request`. */
  readonly operation: string;
  readonly record: 'journal' | 'unfinished' | 'stalled';
  readonly exists: boolean;
};

type Stored = Omit<JournalChange, 'exists'>;

const { JOURNALS, DUE_TIMES } = repeatPrefixes;
const { UNFINISHED, STALLED } = unfinishedPrefixes;
/** See `repeat-keys.ts`. */
const OF_A_DUE_TIME = /^[^/]+\/[^/]+\/\d+\/([^/]+)\/calls\/(.+)$/;

function storedAt(key: string): Stored | undefined {
  if (key.startsWith(UNFINISHED)) return { operation: key.slice(UNFINISHED.length), record: 'unfinished' };
  if (key.startsWith(STALLED)) return { operation: key.slice(STALLED.length), record: 'stalled' };
  // The entries of a journal follow its key and a zero byte.
  if (key.startsWith(JOURNALS)) return key.includes('\0') ? undefined : { operation: key.slice(JOURNALS.length), record: 'journal' };
  const [, actor, request] = (key.startsWith(DUE_TIMES) && !key.includes('\0') && OF_A_DUE_TIME.exec(key.slice(DUE_TIMES.length))) || [];
  return actor === undefined ? undefined : { operation: `${actor}/${request}`, record: 'journal' };
}

export const journalWitness: Witness = () => {
  const existing = new Map<string, Stored>();
  return {
    committed(writes) {
      const journals: JournalChange[] = [];
      const change = (key: string, stored: Stored | undefined, exists: boolean): void => {
        if (stored === undefined || existing.has(key) === exists) return;
        if (exists) existing.set(key, stored);
        else existing.delete(key);
        journals.push({ ...stored, exists });
      };
      for (const write of writes) {
        if (write.kind === 'set') change(write.key, storedAt(write.key), write.value !== undefined);
        else for (const [key, stored] of existing) if (write.key <= key && key < write.end) change(key, stored, false);
      }
      return journals.length === 0 ? undefined : { journals };
    },
  };
};

/** In the order of the commit's writes. None for any other event, and in a trace without witnesses. */
export const journalChangesOf = ({ details }: TraceEvent): readonly JournalChange[] =>
  (details?.['journals'] as readonly JournalChange[] | undefined) ?? [];
