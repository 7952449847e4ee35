/** An operation on a file is noted when it begins. These are the ones whose process was killed before they took effect. */
import type { Note } from '../../src/core/observed.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';

export interface CutOff {
  /** The index of the event that names it: the fault, or else the kill. */
  readonly event: number;
  /** Equal operations in a row have one note, and only the last of them has no effect. */
  readonly hasEffect: boolean;
}

export function cutOffNotes(trace: readonly TraceEvent[]): ReadonlyMap<Note, CutOff> {
  const cutOff = new Map<Note, CutOff>();
  const latest = new Map<NodeId, Note>();
  for (const event of trace) {
    if (event.body.type === 'kill') {
      const cause = trace[event.cause];
      const naming = cause?.body.type === 'fault' && 'step' in cause.body ? cause : event;
      const interrupted = naming.observed?.interrupted;
      const note = latest.get(event.node);
      if (interrupted !== undefined && note?.operation === interrupted.operation && note.path === interrupted.path)
        cutOff.set(note, { event: naming.index, hasEffect: interrupted.isRepeated });
      latest.delete(event.node);
    }
    for (const note of event.observed?.notes ?? []) latest.set(note.node, note);
  }
  return cutOff;
}

const INFINITIVES: Readonly<Record<string, string>> = { write: 'write to', 'sync-directory': 'sync the directory' };

export const unfinishedWords = ({ operation = '', path }: Note): string =>
  `begins to ${INFINITIVES[operation] ?? operation} ${path}, but does not finish`;
