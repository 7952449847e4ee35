/** An operation on a file is noted when it begins. These are the ones whose process was killed before they took effect. */
import type { Note } from '../../src/core/observed.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';

/** In the step of a fault, and in the reason of a kill by a disk. Both are hashed and stored, so they cannot get fields. */
const BEFORE = /(?:, before its|^disk: killed before) ([a-z-]+) of (.*)$/s;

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
      const text = String(Reflect.get(naming.body, naming === event ? 'reason' : 'step'));
      const [, operation = '', path] = BEFORE.exec(text) ?? [];
      const note = latest.get(event.node);
      if (note?.operation === operation && note.path === path)
        cutOff.set(note, { event: naming.index, hasEffect: text.startsWith(`after its ${operation} of ${path},`) });
      latest.delete(event.node);
    }
    for (const note of event.observed?.notes ?? []) latest.set(note.node, note);
  }
  return cutOff;
}

const INFINITIVES: Readonly<Record<string, string>> = { write: 'write to', 'sync-directory': 'sync the directory' };

export const unfinishedWords = ({ operation = '', path }: Note): string =>
  `begins to ${INFINITIVES[operation] ?? operation} ${path}, but does not finish`;
