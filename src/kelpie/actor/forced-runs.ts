/** The runs that a simulation of a user's actors forces within one task: see `repeats/rehearsal.ts`. */
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import type { Computed, Rehearsal, WholeRun } from '../repeats/rehearsal.js';
import type { RunCalls } from '../repeats/run-calls.js';
import type { StoredJournal } from '../repeats/stored-journal.js';
import { CONFLICT_TRIES_MAX } from '../settings/limits.js';
import { unshared } from '../values/unshared.js';
import type { ActorMemory } from './actor-memory.js';
import type { Conflict } from './committer.js';
import type { Invocation } from './invocation.js';
import type { Task } from './task.js';
import { FORCED } from '../events/doubt.js';

/** One run of the code of a task. */
export interface Run {
  readonly task: Task;
  readonly journal: StoredJournal;
  readonly calls: RunCalls;
  readonly invocation: Invocation;
  readonly tries: number;
  /** Present if it is a rehearsal. */
  readonly rehearsed: Rehearsed | undefined;
}

/** A run that is rolled back for its rehearsal. */
export interface Rehearsed {
  readonly whole: WholeRun;
  compare(second: Computed): void;
}

/** The task runs again at once, and that makes no error uncertain. */
export type Forced = Conflict & { readonly isForced: true; readonly rehearsed?: Rehearsed };

type End = Pick<Computed, 'result' | 'error'>;

/** So many tries of a task stay for real conflicts. */
const UNFORCED_TRIES = 2;

export const forced = (): Forced => ({
  kind: 'conflict',
  error: new DatabaseError(databaseErrorCode.notCommitted, FORCED),
  reason: FORCED,
  isForced: true,
});

/** Whether a further run may be forced after this try. */
export const mayForce = ({ call }: Task, tries: number): boolean => call !== null && tries < CONFLICT_TRIES_MAX - UNFORCED_TRIES;

/** Ends a run that would decide its operation. Undefined if the run counts. */
export function rehearse(rehearsal: Rehearsal, run: Run, memory: ActorMemory, end: End): Forced | undefined {
  const { task, journal, calls, invocation, tries, rehearsed } = run;
  if (rehearsed !== undefined) return void rehearsed.compare(computedBy(invocation, memory, end));
  if (!mayForce(task, tries) || journal.state !== 'open' || !journal.hasEffect) return undefined;
  const compare = rehearsal.repeat(invocation.actor.key, task.operation, computedBy(invocation, memory, end));
  return compare && { ...forced(), rehearsed: { whole: calls.whole(), compare } };
}

function computedBy(invocation: Invocation, memory: ActorMemory, end: End): Computed {
  if (end.error !== undefined) return { ...end, state: undefined, kv: {}, reminders: {} };
  const keys = [...invocation.written.writes().entries].map(([key, sealed]) => [key, sealed?.checksum ?? null] as const);
  const reminders = [...invocation.reminderChanges].map(([name, { after }]) => [name, after?.payload ?? null] as const);
  const state = invocation.stateUse === undefined ? undefined : unshared(memory.state);
  return { ...end, state, kv: Object.fromEntries(keys), reminders: Object.fromEntries(reminders) };
}
