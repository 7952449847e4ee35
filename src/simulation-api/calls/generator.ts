/** Makes the calls of one `sim.calls()` as its plan says, and waits for them. */
import type { CallMoment } from '../../core/call-events.js';
import { type CallGap, isNested, type PlannedArgument, type PlannedCall } from '../../core/call-plan.js';
import { rejectInput } from '../../core/options.js';
import { type AnyArbitrary, valuesAt } from '../values.js';
import type { Callbacks } from './callbacks.js';
import type { CallsOptions } from './calls.js';
import { HeldItems } from './handles.js';
import { attempt, isThenable, type Judge, withoutStack } from './judge.js';
import type { Planner } from './planner.js';
import { type Method, misfitOf, type Source, type Table } from './table.js';
import { isTimeout, NO_WAIT, type TimerWait, type Timing, type Waited } from './timing.js';

const WITHIN_MS = 30_000;
const LOOK_MS = 500;
/** Work that no call waits for may still go wrong. This outlasts the common timeout of 5 s. */
export const LINGER_MS = 6_000;
/** 13 hours. A timer of about a day stands for "never". */
const LONGEST_WAIT_MS = 46_800_000;
/** These bound the cost of timers that never end: in the gaps and callbacks of a plan, and in each wait after them. */
const EVENTS_OF_PLAN_MAX = 5_000;
const EVENTS_AT_END_MAX = 2_000;

/** Every timeout, some of their successors, and one tick of each interval that may not have ticked since `close`. */
const LAST_TIMERS: TimerWait = {
  roundsMax: 8,
  counts: (timer, round) => isTimeout(timer) || (round === 0 && timer._idleTimeout > LINGER_MS),
};

/** What all hosts of a run count together. */
export interface Counters {
  calls: number;
  ids: number;
}

export interface GeneratorParts {
  readonly planner: Planner;
  readonly timing: Timing;
  readonly judge: Judge;
  readonly counters: Counters;
  readonly callbacks: Callbacks;
}

/** An argument of one call. */
interface Made {
  readonly value: unknown;
  /** Replaces the value in reports. */
  readonly words?: string | undefined;
  /** Called when the method has returned. */
  readonly afterCall?: (call: number) => void;
}

const startAt = (since: number): CallMoment => ({ since, waits: [], inside: null });

const laterBy = ({ since, waits }: CallMoment, waited: Waited): CallMoment =>
  'inside' in waited
    ? { since, waits, inside: waited.inside }
    : { since, waits: [...waits, waited.delay], inside: null, ...(waited.aim && { aim: waited.aim }) };

const abortError = (): Error => withoutStack(new DOMException('This operation was aborted', 'AbortError'));

export class CallGenerator {
  readonly #parts: GeneratorParts;
  readonly #handles: HeldItems<unknown>[] = [];
  /** The methods of the calls that have not settled, by the numbers of those. */
  readonly #pending = new Map<number, string>();
  /** The first call that has returned each object. */
  readonly #returnedBy = new Map<unknown, number>();
  /** The methods of which a call has succeeded. */
  readonly #succeeded = new Set<string>();
  readonly #lastErrors = new Map<string, unknown>();
  #phase: 'setup' | 'calls' | 'closing' = 'setup';
  /** Whether the test's `close` has been called. */
  #isClosing = false;
  #longestWaitMs = 0;

  constructor(parts: GeneratorParts) {
    this.#parts = parts;
  }

  handles(release: ((item: unknown) => unknown) | undefined): HeldItems<unknown> {
    if (release !== undefined && typeof release !== 'function')
      rejectInput('calls.handles takes a function that gives one back, as in calls.handles((lock) => lock.release())');
    const { timing, judge } = this.#parts;
    // A handle that comes late is held for a turn, so that the assertions of its method see it.
    const giveBackSoon = (): void =>
      timing.after(
        'turn',
        judge.leftovers.add(() => this.#giveBack()),
      );
    const handles = new HeldItems(release, () => this.#phase === 'closing' && giveBackSoon());
    this.#handles.push(handles);
    return handles;
  }

  async run(table: Table, { close, mayHang = [], withinMs, longestWaitMs = LONGEST_WAIT_MS }: CallsOptions): Promise<void> {
    if (this.#phase !== 'setup') rejectInput('calls.run was called twice; call sim.calls() again for a second table');
    const { timing, judge, callbacks } = this.#parts;
    this.#phase = 'calls';
    this.#longestWaitMs = longestWaitMs;
    timing.bound = timing.boundAfter(longestWaitMs, EVENTS_OF_PLAN_MAX);
    const end = judge.leftovers.add<[CallMoment]>((moment = startAt(0)) => this.#close(close, moment));
    await new Promise<void>((resolve) =>
      this.#makeCalls(table, (moment) => {
        end(moment);
        resolve();
      }),
    );
    await this.#awaitCalls(mayHang, withinMs);
    for (let isQuiet = false; !isQuiet; ) {
      // The code under test gets a whole round to react to a slow or failed callback.
      const longBefore = timing.longWaitsBegun;
      const failuresBefore = callbacks.failures;
      await this.#linger();
      // Handles may have come in that time.
      await this.#awaitCalls(mayHang, withinMs);
      isQuiet = timing.longWaitsBegun === longBefore && callbacks.failures === failuresBefore && !callbacks.isBusy;
    }
    timing.bound = NO_WAIT;
    for (const method of table.keys()) this.#report(method, mayHang.includes(method));
  }

  async #linger(): Promise<void> {
    const { timing, judge } = this.#parts;
    await timing.sleep(LINGER_MS);
    const bound = timing.boundAfter(this.#longestWaitMs, EVENTS_AT_END_MAX);
    if (!timing.timers(bound).some((timer) => LAST_TIMERS.counts(timer, 0))) return;
    judge.emit({ type: 'calls.last-timers' });
    await timing.outlast(LAST_TIMERS, bound);
    // The last timer may have begun further work.
    await timing.sleep(LINGER_MS);
  }

  #makeCalls(table: Table, end: (moment: CallMoment) => void): void {
    const { planner, timing, counters, judge } = this.#parts;
    const signatures = new Map([...table].map(([name, { kinds }]) => [name, kinds]));
    const gapOf = (call: PlannedCall | undefined): CallGap => call?.gap ?? planner.closeGap;
    const step = (nth: number, call: PlannedCall | undefined, before: CallMoment): void =>
      timing.after(gapOf(call), (waited) => {
        if (judge.leftovers.isAbandoned) return;
        const moment = laterBy(before, waited);
        if (call === undefined) return end(moment);
        const args = this.#argumentsOf(call, table);
        const next = planner.call(nth + 1, signatures);
        const after = args === undefined ? moment : startAt(counters.calls + 1);
        // This call may run a callback at once, so a step that belongs inside it must wait already.
        const isInside = isNested(gapOf(next));
        if (isInside) step(nth + 1, next, after);
        if (args !== undefined) this.#call(call.method, (table.get(call.method) as Method).call, args, moment); // it fits
        if (!isInside) step(nth + 1, next, after);
      });
    step(0, planner.call(0, signatures), startAt(0));
  }

  /** Undefined if the call cannot be made. */
  #argumentsOf(call: PlannedCall, table: Table): readonly Made[] | undefined {
    const misfit = misfitOf(call, table);
    if (misfit !== undefined) return this.#parts.judge.unfit(misfit);
    const { sources } = table.get(call.method) as Method; // it fits
    const isShort = (source: Source): boolean =>
      source instanceof HeldItems && source.items.length < sources.filter((other) => other === source).length;
    if (sources.some(isShort)) return undefined;
    const args = call.args.map((planned, nth) => this.#make(planned, sources[nth] as Source)); // as many as there are sources
    return args.every((made) => made !== undefined) ? args : this.#parts.judge.unfit(`an arbitrary of '${call.method}' has changed`);
  }

  #make(planned: PlannedArgument, source: Source): Made | undefined {
    switch (planned.kind) {
      case 'id':
        return { value: ++this.#parts.counters.ids };
      case 'value':
        return valuesAt(source as AnyArbitrary<unknown>, planned.seed, planned.path).map((value) => ({ value }))[0];
      case 'handle':
        return this.#handle((source as HeldItems<unknown>).take(planned.nth));
      case 'signal':
        return this.#signal(planned.aborts);
    }
  }

  #handle(value: unknown): Made {
    const call = this.#returnedBy.get(value);
    return { value, words: call === undefined ? undefined : `the result of #${call}` };
  }

  #signal(aborts: 'never' | 'before' | CallGap): Made {
    const { judge, timing } = this.#parts;
    if (aborts === 'before') {
      judge.provoke();
      return { value: AbortSignal.abort(abortError()), words: 'an aborted signal' };
    }
    const controller = new AbortController();
    const made = { value: controller.signal, words: 'signal' };
    if (aborts === 'never') return made;
    const afterCall = (call: number): void =>
      timing.after(aborts, (waited) => {
        judge.emit({ type: 'calls.abort', moment: laterBy(startAt(call), waited) });
        judge.provoke();
        controller.abort(abortError());
      });
    return { ...made, afterCall };
  }

  #call(
    method: string,
    work: (...args: unknown[]) => unknown,
    args: readonly Made[],
    moment: CallMoment | null,
    onSuccess?: () => void,
  ): void {
    const { judge, counters } = this.#parts;
    const call = ++counters.calls;
    this.#pending.set(call, method);
    judge.emit({ type: 'calls.call', call, method, moment }, () => args.map(({ value, words }) => words ?? judge.show(value)).join(', '));
    attempt(
      () => work(...args.map(({ value }) => value)),
      ({ isFailed, value }) => {
        this.#pending.delete(call);
        judge.emit({ type: 'calls.result', call, method, isFailed }, () => judge.show(value));
        if (isFailed) {
          this.#lastErrors.set(method, value);
          // `close` may cut other calls off.
          return judge.failed(method, value, this.#isClosing && method !== 'close');
        }
        this.#succeeded.add(method);
        onSuccess?.();
        if (Object(value) === value && !this.#returnedBy.has(value)) this.#returnedBy.set(value, call);
      },
    );
    for (const { afterCall } of args) afterCall?.(call);
  }

  #giveBack(): void {
    for (const handles of this.#handles) {
      const { items, release } = handles;
      if (release === undefined) continue;
      // A release may add another handle at once, and that one gets its own turn.
      for (let left = items.length; left > 0; left--) this.#call('release', release, [this.#handle(handles.take(0))], null);
    }
  }

  #close(close: (() => unknown) | undefined, moment: CallMoment): void {
    this.#phase = 'closing';
    this.#giveBack();
    if (close === undefined) return;
    this.#isClosing = true;
    let isAsync = false;
    const closeAndWatch = (): unknown => {
      const returned = close();
      isAsync = isThenable(returned);
      return returned;
    };
    this.#call('close', closeAndWatch, [], moment, () => isAsync && this.#parts.callbacks.close());
  }

  /** Without `withinMs`, a call may also wait for the timers of the code under test, such as a backoff of minutes. */
  async #awaitCalls(mayHang: readonly string[], withinMs: number | undefined): Promise<void> {
    const { timing, judge } = this.#parts;
    const overdue = (): [number, string] | undefined => [...this.#pending].find(([, method]) => !mayHang.includes(method));
    const isSettled = (): boolean => overdue() === undefined;
    let waitedMs = 0;
    for (let hasMoved = true; hasMoved; ) {
      await this.#awaitQuietly(isSettled, withinMs ?? WITHIN_MS);
      waitedMs = withinMs ?? WITHIN_MS;
      if (withinMs !== undefined || isSettled()) break;
      const [begunMs, pendingBefore, longBefore] = [timing.nowMs, [...this.#pending.keys()], timing.longWaitsBegun];
      const isOver = (): boolean => isSettled() || timing.isWaitingLong;
      const bound = timing.boundAfter(this.#longestWaitMs, EVENTS_AT_END_MAX);
      await timing.outlast({ roundsMax: EVENTS_AT_END_MAX, counts: () => true, isOver }, bound);
      if (timing.nowMs === begunMs) break;
      // The last timer may have begun the work that settles a call.
      await this.#awaitQuietly(isSettled, LINGER_MS);
      waitedMs += Math.round(timing.nowMs - begunMs);
      hasMoved = timing.longWaitsBegun > longBefore || pendingBefore.some((call) => !this.#pending.has(call));
    }
    const [call, method = ''] = overdue() ?? [];
    const problem = `#${call} ${method} never settles: it is still pending after ${waitedMs} ms. If that is intended, list it in mayHang.`;
    judge.check('calls/settle', method, call !== undefined && problem);
  }

  /** Time with faults or slow callbacks does not count, and each of them starts the limit again. */
  async #awaitQuietly(isSettled: () => boolean, withinMs: number): Promise<void> {
    const { timing, judge } = this.#parts;
    for (let quietMs = 0; timing.isWaitingLong || (quietMs < withinMs && !isSettled()); ) {
      const since = judge.stage.quietSinceMicros();
      const longBefore = timing.longWaitsBegun;
      const pauseMs = Math.min(LOOK_MS, withinMs - quietMs);
      const isSlow = timing.isWaitingLong;
      await (isSlow ? timing.longWaitsEnded() : timing.sleep(pauseMs));
      const isQuiet = !isSlow && longBefore === timing.longWaitsBegun && since !== undefined && since === judge.stage.quietSinceMicros();
      quietMs = isQuiet ? quietMs + pauseMs : 0;
    }
  }

  /** A mistake in the table can make every call of a method fail, and the test would then pass without checking anything. */
  #report(method: string, mayHang: boolean): void {
    const { judge } = this.#parts;
    const id = `calls/method/${method}`;
    const isWaived = mayHang && [...this.#pending.values()].includes(method);
    if (this.#succeeded.has(method) || isWaived) return judge.asked({ id });
    const why = this.#lastErrors.has(method)
      ? `One failed with ${judge.show(this.#lastErrors.get(method))}. If it is meant to fail, catch its error.`
      : 'If it takes a handle, check that another method adds one. Otherwise run it alone to see its error.';
    judge.asked({ id, missing: `No call of the method '${method}' succeeded in any run. ${why}`, isCheck: true });
  }
}
