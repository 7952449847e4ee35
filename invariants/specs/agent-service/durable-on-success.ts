/**
 * The effect of a successful operation is durable. Each operation leaves a mark with its name on everything that it writes. A read must
 * show the marks of all operations that succeeded before it began. At the latest the reads after healing show whether a mark was lost.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { listed } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

/** Missing writes that are named as witnesses. */
const WRITES_SHOWN = 2;

interface Pending {
  readonly kind: string;
  readonly writes: readonly string[];
  /** How many writes to each target had succeeded when the operation began. */
  readonly writesBefore: ReadonlyMap<string, number>;
}

class DurableOnSuccessChecker implements Checker {
  comparisons = 0;
  readonly #pending = new Map<string, Pending>();
  /** Successful operations on each target, in the order of their responses. */
  readonly #succeeded = new Map<string, string[]>();
  /** Index of the response to each successful operation that wrote. */
  readonly #responses = new Map<string, number>();
  /** How many of them some read had to show. */
  readonly #covered = new Map<string, number>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'op.invoke': {
        const writesBefore = new Map([...this.#succeeded].map(([target, ops]) => [target, ops.length]));
        this.#pending.set(body.op, { kind: body.kind, writes: body.writes, writesBefore });
        return undefined;
      }
      case 'op.fail':
      case 'op.info':
        this.#pending.delete(body.op);
        return undefined;
      case 'op.ok': {
        const pending = this.#pending.get(body.op);
        this.#pending.delete(body.op);
        if (pending === undefined) return undefined;
        if (pending.writes.length > 0) this.#responses.set(body.op, event.index);
        for (const target of pending.writes) this.#succeeded.set(target, [...(this.#succeeded.get(target) ?? []), body.op]);
        return body.shows === undefined ? undefined : this.#read(event, body.op, body.shows, pending);
      }
      default:
        return undefined;
    }
  }

  #read(
    event: TraceEvent,
    op: string,
    shows: { readonly target: string; readonly marks: readonly string[] },
    pending: Pending,
  ): ViolationDetails | undefined {
    const { target } = shows;
    const before = pending.writesBefore.get(target) ?? 0;
    this.#covered.set(target, Math.max(before, this.#covered.get(target) ?? 0));
    const marks = new Set(shows.marks);
    const lost = (this.#succeeded.get(target) ?? []).slice(0, before).filter((write) => !marks.has(write));
    if (before > 0) this.comparisons++;
    if (lost.length === 0) return undefined;
    return violationAt(
      event,
      `${pending.kind} ${op} shows every write to ${target} that succeeded before it began`,
      `missing writes (${lost.length}): ${listed(lost)}`,
      undefined,
      lost.slice(0, WRITES_SHOWN).map((write) => this.#responses.get(write)),
    );
  }

  finish(): 'unknown' | undefined {
    const read = [...this.#succeeded].every(([target, ops]) => (this.#covered.get(target) ?? 0) === ops.length);
    return read ? undefined : 'unknown';
  }
}

export const durableOnSuccess: Invariant<EventBody> = {
  id: 'durable-on-success',
  statement: 'The effect of a successful operation is visible to every later reader, whatever crashes in between.',
  kind: 'always',
  spec: 'KelpieAgentService!DurableOnSuccess',
  eventTypes: ['op.invoke', 'op.ok', 'op.fail', 'op.info'],
  start: () => new DurableOnSuccessChecker(),
};
