/** Commits what one run of an actor's code has changed, and keeps the head of the actor. */
import { DatabaseError, databaseErrorCode, type Micros } from '../../core/ports.js';
import { buggified, mayWait } from '../buggify.js';
import { keyedOf } from '../calls/keyed-request.js';
import { nestedCallOf } from '../repeats/nested-call.js';
import { stallCancelled } from '../repeats/cancelled-due-times.js';
import { reportStall } from '../repeats/unfinished-operations.js';
import type { StalledRecord } from '../repeats/unfinished-records.js';
import type { Runtime } from '../runtime.js';
import { assertPlan } from '../storage/commit-assertions.js';
import { type CommitPlan, type CommitResult, commitWrites, nextHead, resolveCommit } from '../storage/commit.js';
import type { Head } from '../storage/records.js';
import { reserveShareOf, type RunChanges } from '../storage/reserve.js';
import { type Sealed, seal } from '../storage/sealed.js';
import { KelpieError } from '../values/errors.js';
import { commitId } from '../values/ids.js';
import { type Json, utf8 } from '../values/json.js';
import { type ActorMemory, sealState } from './actor-memory.js';
import type { Invocation } from './invocation.js';
import type { Execution, Task } from './task.js';
import type { HeldClaim } from '../ownership/held-claim.js';

/** What one run of the code wants to commit. */
export interface Changes {
  /** The answer as JSON text. */
  readonly result: string;
  readonly state: { readonly text: string | undefined } | 'unchanged';
  readonly difference: RunChanges['state'];
  readonly journal: CommitPlan['journal'];
  readonly hasEffect: boolean;
}

/** Nothing was written, and the task may run again. */
export interface Conflict {
  readonly kind: 'conflict';
  readonly error: DatabaseError;
  /** For the event of its rollback. */
  readonly reason: string;
}

export type CommitEnd =
  | Extract<Execution, { readonly kind: 'done' }>
  | Extract<CommitResult, { readonly kind: 'fenced' | 'duplicate' }>
  | Conflict
  /** It stays unknown whether the commit was applied. */
  | { readonly kind: 'unresolved'; readonly error: KelpieError };

export class Committer {
  readonly #runtime: Runtime;
  readonly #held: HeldClaim;
  readonly #memory: ActorMemory;
  readonly #schemaVersion: number;
  #head: Head;
  #sequence = 0;
  #committedMicros: Micros;
  #isCommitting = false;

  constructor(runtime: Runtime, held: HeldClaim, memory: ActorMemory, head: Head, schemaVersion: number) {
    this.#runtime = runtime;
    this.#held = held;
    this.#memory = memory;
    this.#head = head;
    this.#schemaVersion = schemaVersion;
    this.#committedMicros = runtime.platform.clock.monotonicMicros();
  }

  get head(): Head {
    return this.#head;
  }

  get isCommitting(): boolean {
    return this.#isCommitting;
  }

  /** Errors: `too-large`, `idempotency-mismatch` and `corrupted`, with nothing written. */
  async commit(task: Task, invocation: Invocation, changes: Changes): Promise<CommitEnd> {
    const plan = this.#plan(task, invocation, changes);
    const { held, commit, request, writes, state, after } = plan;
    assertPlan(this.#runtime, plan, this.#schemaVersion);
    const { emitter } = this.#runtime;
    emitter.emit({
      type: 'commit.start',
      actor: this.#held.actor.key,
      request,
      commit,
      token: held.token,
      stateVersion: after.version,
      reads: invocation.view.reads,
      ...(invocation.view.isRenewed ? { renewed: true } : {}),
      ...(plan.hasEffect ? {} : { isRead: true }),
      writes: [...writes.entries.keys()],
      state: state === null || state === 'unchanged' ? null : state.checksum,
      stateDeleted: state === null,
      ...(after.epoch === 0 ? {} : { epoch: after.epoch }),
    });
    this.#assert(!this.#isCommitting, 'an actor makes one commit at a time');
    this.#isCommitting = true;
    try {
      const stalled: StalledRecord[] = [];
      const end = await this.#settle(plan, changes, await this.#send(invocation, plan, stalled));
      for (const record of end.kind === 'done' ? stalled : []) reportStall(emitter, held.actor.key, record, record);
      return end;
    } finally {
      this.#isCommitting = false;
    }
  }

  /** @param stalled gets the due times that stall if the commit is applied. */
  async #send(invocation: Invocation, plan: CommitPlan, stalled: StalledRecord[]): Promise<CommitResult> {
    const { platform } = this.#runtime;
    await mayWait(platform, 'commit/wait');
    if (buggified(platform, 'commit/conflict')) {
      return { kind: 'conflict', error: new DatabaseError(databaseErrorCode.notCommitted, 'buggified: not sent') };
    }
    const { transaction } = invocation.view;
    try {
      if (plan.reminders.size > 0) stalled.push(...(await stallCancelled(transaction, plan.held.actor, plan.reminders, plan.request)));
    } catch (error) {
      if (error instanceof DatabaseError) return { kind: 'conflict', error };
      throw error;
    }
    const result = await commitWrites(this.#runtime, transaction, plan);
    if (result.kind !== 'done' || !buggified(platform, 'commit/doubt')) return result;
    return { kind: 'unknown', error: new DatabaseError(databaseErrorCode.commitUnknownResult, 'buggified: not believed') };
  }

  #plan(task: Task, invocation: Invocation, changes: Changes): CommitPlan {
    const held = this.#held;
    const activeMicros = this.#runtime.platform.clock.monotonicMicros() - this.#committedMicros;
    const { chunkBytes } = this.#runtime.capacities;
    this.#sequence += 1;
    const sequence = this.#sequence;
    const request = task.call?.request ?? null;
    const hasOutcome = task.call !== null && task.call.reminder === undefined && task.call.onlyReads !== true;
    const outcome = hasOutcome ? seal(utf8(changes.result), chunkBytes) : null;
    const writes = invocation.written.writes();
    let state: Sealed | null | 'unchanged' = 'unchanged';
    if (changes.state !== 'unchanged') state = changes.state.text === undefined ? null : sealState(changes.state.text, chunkBytes);
    const before = this.#head;
    const chunked = before.chunked || isChunked(state) || [...writes.entries.values()].some(isChunked);
    const { after, forgetEpoch } = nextHead(this.#runtime, before, held.token, sequence, activeMicros, chunked);
    const isVersioned = state !== 'unchanged' && this.#schemaVersion !== (before.schemaVersion ?? 0);
    return {
      held,
      commit: commitId(held.token, sequence),
      sequence,
      request,
      keyed: task.call === null ? undefined : keyedOf(task.call),
      nested: nestedCallOf(task.call),
      hasEffect: changes.hasEffect,
      reserveShare: reserveShareOf({
        state: changes.difference,
        writes,
        reminders: invocation.reminderChanges,
        isHook: task.call === null,
      }),
      journal: changes.journal,
      writes,
      reminders: invocation.reminderChanges,
      state,
      outcome,
      before,
      after: isVersioned ? { ...after, schemaVersion: this.#schemaVersion } : after,
      forgetEpoch,
    };
  }

  /** Decides what follows from the result of a commit. */
  async #settle(plan: CommitPlan, changes: Changes, result: CommitResult): Promise<CommitEnd> {
    const { held, commit } = plan;
    const { token } = held;
    const actor = this.#held.actor.key;
    const { emitter } = this.#runtime;
    switch (result.kind) {
      case 'done':
        return this.#committed(plan, changes, result.version);
      case 'fenced':
        this.#assert(result.newestToken === 0 || result.newestToken >= token, 'only a newer claim or the end of its own fences a commit');
        emitter.count('commits.fenced');
        emitter.emit({ type: 'commit.fenced', actor, commit, token, newestToken: result.newestToken });
        return result;
      case 'duplicate':
        return result;
      case 'conflict':
        emitter.count('commits.conflict');
        emitter.emit({ type: 'commit.conflict', actor, commit, code: result.error.code });
        return { kind: 'conflict', error: result.error, reason: 'conflict' };
      case 'unknown': {
        emitter.count('commits.unknown');
        emitter.emit({ type: 'commit.unknown', actor, commit, token, code: result.error.code });
        const resolved = await this.#resolve(plan);
        if (resolved === 'unknown') {
          const error = `commit ${commit} of ${actor}: ${result.error.message}, and whether it was applied could not be checked`;
          return { kind: 'unresolved', error: new KelpieError('commit-unknown', error) };
        }
        emitter.emit({ type: 'commit.resolved', actor, commit, token, applied: resolved === 'applied' });
        if (resolved === 'applied') return this.#committed(plan, changes, -1);
        return { kind: 'conflict', error: result.error, reason: 'commit lost' };
      }
    }
  }

  async #resolve(plan: CommitPlan): Promise<'applied' | 'lost' | 'unknown'> {
    try {
      return await resolveCommit(this.#runtime, plan);
    } catch (error) {
      // The head is damaged. The next activation of the actor reports it.
      if (error instanceof KelpieError) return 'unknown';
      throw error;
    }
  }

  #committed({ held, commit, before, after, nested, hasEffect }: CommitPlan, { result, state }: Changes, version: number): CommitEnd {
    this.#assert(before === this.#head, 'each commit follows the one before');
    this.#head = after;
    this.#committedMicros = this.#runtime.platform.clock.monotonicMicros();
    if (state !== 'unchanged') this.#memory.committed = state.text;
    const { emitter } = this.#runtime;
    emitter.count('commits');
    emitter.emit({ type: 'commit.done', actor: this.#held.actor.key, commit, token: held.token, stateVersion: after.version, version });
    return {
      kind: 'done',
      result: JSON.parse(result) as Json,
      commit,
      durable: true,
      ...(nested !== undefined && !hasEffect && { isRead: true }),
    };
  }

  #assert(holds: boolean, statement: string): void {
    this.#runtime.emitter.assert(holds, statement, this.#held.actor.key);
  }
}

const isChunked = (sealed: Sealed | null | 'unchanged'): boolean => sealed !== null && sealed !== 'unchanged' && sealed.chunks.length > 0;
