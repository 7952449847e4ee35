/** The checks of one run: reports the first that fails, and which coverage goals were reached. */
import type { Ambient } from '../core/ambient.js';
import type { Environment } from '../core/environment.js';
import type { Stage } from '../core/scenario.js';
import { HISTORY_MODELS, type HistoryModelName } from '../checkers/histories/history-models.js';
import type { Undecided } from '../checkers/histories/history.js';
import { CONSISTENCY_DEFAULT, CONSISTENCY_MODELS } from '../checkers/transactions/transaction.js';
import { type HistoryOptions, NotReadyError } from './sim.js';
import type { Micros, Platform } from '../core/ports.js';
import { UsageError } from '../core/usage-error.js';
import type { Caveat } from '../core/run.js';
import { type Evidence, keepEvidence, placeEvidence } from './checks.js';
import type { Waiter } from './callers.js';
import { type HistoryViolation, NAMESAKE, RecordedHistory } from './history.js';
import { type CheckEvent, rewordedFailure } from './simulation-events.js';
import { describeEvent } from '../core/event-descriptions.js';
import { checkOptions, type OptionNames, rejectInput } from '../core/options.js';
import { callStack } from '../sim/guard/call-stack.js';
import { actingFor, running } from '../sim/guard/gate.js';
import { ErrorRule, isAssertion } from './error-rule.js';

/** How often `eventually` looks. */
const LOOK_MICROS: Micros = 10_000;
/**
 * When nothing else has run for this time, only the clock can change what an async check without I/O sees. Its pause then grows by a 25th of the
 * further wait, up to a second.
 */
const SLOWS_AFTER_MICROS: Micros = 4_000_000;
const SLOWING_DIVISOR = 25;
const LOOK_MICROS_MAX: Micros = 1_000_000;

const slowedMicros = (waitedMicros: Micros): Micros =>
  Math.min(LOOK_MICROS_MAX, LOOK_MICROS + Math.floor(Math.max(0, waitedMicros - SLOWS_AFTER_MICROS) / SLOWING_DIVISOR));

export interface Polling {
  readonly withinMicros: Micros;
  readonly intervalMicros: Micros | undefined;
}

const HISTORY_OPTIONS: OptionNames<HistoryOptions> = { consistency: true };
const TRANSACTION_MODELS: readonly HistoryModelName[] = ['list-append', 'rw-register'];

/** Thrown by a failed assertion, so that the code behind it does not run. The violation is in the trace already. */
class AssertionFailed extends Error {
  override readonly name = 'AssertionFailed';
}

const messageOf = (error: unknown): string => (error instanceof Error ? `${error.name}: ${error.message}` : String(error));

const isPromise = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** What `expect(...)` of Chai or Vitest returns. */
const isAssertionObject = (value: unknown): boolean => typeof value === 'object' && value !== null && '__flags' in value;

/**
 * Names a result of an invariant that could mean either: `a && b` gives the falsy ones, and a query gives rows. A check that only makes assertions
 * may return what they do.
 */
function unclearResult(seen: unknown): string | undefined {
  if (seen === null || seen === 0 || Number.isNaN(seen)) return String(seen);
  if (!Array.isArray(seen)) return undefined;
  return seen.length > 0 && seen.every((one) => one === undefined || isAssertionObject(one)) ? undefined : 'an array';
}

const isEmptyArray = (value: unknown): boolean => Array.isArray(value) && value.length === 0;

/** A call of `eventually` that has not seen its condition. */
interface Wait {
  readonly name: string;
  readonly waiter: Waiter;
  /** Ends its pause. */
  wake?: () => void;
  /** The simulation's function has returned without it. */
  isLeftBehind?: true;
}

/** Ends a wait that the test has left behind. The loser of `Promise.race` or `Promise.any` has a handler, so only a forgotten wait fails the run. */
function notAwaited(name: string, call: Error): Error {
  const error = new UsageError(`sim.eventually('${name}') was still waiting when the simulation's function returned; await it`);
  return Object.assign(error, { stack: String(call.stack).replace(/^.*/, () => String(error)) });
}

const ONLY_ASSERTS = 'If the function that it calls only makes assertions, do not return its result';

const EMPTY_HISTORY: Caveat = {
  id: 'empty-history',
  text: 'No operation of a history succeeded, so it checked nothing. Find out why its operations fail.',
};

export const undecidedCheck = (check: string, { reason, remedy }: Undecided): Caveat => ({
  id: `never-checked/${check}`,
  text: `The check '${check}' compared too little: ${reason}. ${remedy}`,
});

/** An error of a check after which `eventually` tries again. */
class Retried {
  constructor(readonly error: Error) {}
}

function attempt(check: () => unknown, isRetried: (error: unknown) => boolean): unknown {
  const retried = (error: unknown): Retried => {
    if (isRetried(error)) return new Retried(error as Error);
    throw error;
  };
  try {
    const seen = check();
    return isPromise(seen) ? seen.then(undefined, retried) : seen;
  } catch (error) {
    return retried(error);
  }
}

const historyOf = ({ evidence, finding, seen, shown, title }: HistoryViolation): Evidence => ({
  ...(title !== undefined && { seenInTitle: title }),
  ...(shown !== undefined && { seen: shown, seenInIds: seen }),
  ...(evidence && { history: evidence }),
  ...(finding !== undefined && { finding }),
});

/** A check only looks: its reads of a clock take no time, its output is no event, and its random numbers are not those of the test. */
function onlooker({ readsClock: _takesTime, print: _emits, asserts: _counts, ...world }: Ambient): Ambient {
  return { ...world, random: world.random.fork('checks') };
}

export class Checks {
  readonly errors: ErrorRule;
  readonly #platform: Platform;
  readonly #stage: Stage;
  readonly #environment: Environment | undefined;
  readonly #always = new Map<string, { readonly check: () => boolean | string | void; readonly call: Error }>();
  /** Invariants that were never evaluated so far. */
  readonly #unchecked = new Set<string>();
  readonly #waits = new Set<Wait>();
  /** The names of those that have ended. One that waits again belongs to a loop. */
  readonly #met = new Set<string>();
  readonly #reached = new Map<string, boolean>();
  readonly #histories: RecordedHistory[] = [];
  /** The world of the test, for checks that run between two callbacks. */
  readonly #ambient: Ambient | undefined;
  readonly #takeCaught: (() => readonly Error[]) | undefined;
  #failed = false;
  #hasEnded = false;

  constructor(platform: Platform, stage: Stage, environment?: Environment) {
    this.#platform = platform;
    this.#stage = stage;
    this.#environment = environment;
    this.errors = new ErrorRule(stage.mayThrow, environment);
    const isGenerated = (): boolean => stage.calls.isUsed;
    // A list of calls should end at the failure. Any other test gets until its end, since the error may be on its way to it.
    const onFailed = (): void => void (isGenerated() && running()?.after(0, () => void (this.#hasEnded || this.#judgeCaught()), 'io'));
    this.#takeCaught = environment?.watchCaught?.(isGenerated, onFailed);
    const own = running();
    this.#ambient = own && onlooker(own);
  }

  /** Whether the function of the simulation has returned. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** @param finding identifies an assertion of this package, which has no place in the user's code. */
  assert(condition: unknown, message: string, finding?: string): void {
    if (typeof message !== 'string' || message === '') this.#refuse('sim.assert needs a message that says what went wrong');
    running()?.asserts?.();
    if (isEmptyArray(condition)) {
      const text = `sim.assert got an empty array for '${message}', which counts as true. Compare its length.`;
      this.#stage.caveat({ id: 'empty-array/assert', text });
    }
    if (this.#holds('assert', message, condition)) return this.#stage.held('assert', 1);
    const evidence = finding === undefined ? this.#located(callStack(), message) : { finding };
    if (this.#failUnlessPast('assert', 'the assertion holds', message, evidence)) throw new AssertionFailed(message);
  }

  always(name: string, check: () => boolean | string | void): void {
    if (this.#always.has(name)) throw new UsageError(`there is an invariant '${name}' already; give each a name of its own`);
    this.#always.set(name, { check, call: callStack() });
    this.#unchecked.add(name);
    this.#stage.held(name, 0);
  }

  async eventually(name: string, check: () => unknown, { withinMicros, intervalMicros }: Polling, waiter: Waiter): Promise<void> {
    if (!(withinMicros > 0)) throw new UsageError(`sim.eventually('${name}') needs withinMs above 0`);
    if (intervalMicros !== undefined && !(intervalMicros > 0 && Number.isFinite(intervalMicros)))
      throw new UsageError(`sim.eventually('${name}') needs intervalMs above 0`);
    const { clock } = this.#platform;
    const call = callStack();
    const wait: Wait = { name, waiter };
    this.#waits.add(wait);
    this.#stage.held(name, 0);
    let quietMicros = 0;
    let idleMicros = 0;
    let hasComplained = false;
    let hasAsserted = false;
    const library = this.#environment;
    const isRetried = (error: unknown): boolean => error instanceof NotReadyError || library?.assertionOf?.(error) !== undefined;
    for (;;) {
      const [begun, since] = [clock.monotonicMicros(), this.#stage.quietSinceMicros()];
      const meaningOfNothing = library?.watchAssertions?.(check);
      const result = attempt(check, isRetried);
      const returned = isPromise(result) ? await result : result;
      const error = returned instanceof Retried ? returned.error : undefined;
      const assertion = library?.assertionOf?.(error);
      const seen = assertion?.summary ?? error?.message ?? returned;
      hasAsserted ||= assertion !== undefined;
      // Without an earlier complaint, undefined is more likely a misspelled field or a missing `return`.
      const hasNoComplaintLeft = hasComplained && (seen === undefined || seen === null);
      const meaning = seen === undefined ? meaningOfNothing?.(hasAsserted) : undefined;
      if (hasNoComplaintLeft || meaning === true || (typeof seen !== 'string' && this.#holds('eventually', name, seen))) {
        this.#waits.delete(wait);
        this.#met.add(name);
        return this.#stage.held(name, 1);
      }
      hasComplained ||= typeof returned === 'string';
      if (since === undefined || since !== this.#stage.quietSinceMicros()) quietMicros = 0;
      else if (isPromise(result)) quietMicros += clock.monotonicMicros() - begun;
      if (quietMicros >= withinMicros) {
        const message = `${name} within ${withinMicros / 1_000} ms without faults`;
        this.#fail(
          name,
          message,
          typeof seen === 'string'
            ? seen
            : `it did not happen${seen === false ? '' : `; the check returned ${isEmptyArray(seen) ? 'an empty array' : String(seen)}`}${meaning === 'unclear' ? `. ${ONLY_ASSERTS}` : ''}`,
          { ...this.#located(assertion === undefined ? call : (error ?? call), seen), isTimeout: true },
        );
        throw new AssertionFailed(message);
      }
      const maySkip = isPromise(result) && intervalMicros === undefined && clock.monotonicMicros() === begun;
      let pausedMicros = 0;
      for (let before = since; ; before = this.#stage.quietSinceMicros()) {
        // The last attempt comes at the limit, not long after it.
        const pauseMicros = Math.min(intervalMicros ?? LOOK_MICROS, Math.max(LOOK_MICROS, withinMicros - quietMicros));
        const callbacks = this.#stage.callbacks();
        if (wait.isLeftBehind !== true) await this.#pause(wait, pauseMicros);
        if (wait.isLeftBehind === true) throw notAwaited(name, call);
        // Another fault starts the limit again.
        if (before !== this.#stage.quietSinceMicros()) quietMicros = 0;
        if (this.#stage.quietSinceMicros() !== undefined) quietMicros += pauseMicros;
        // One callback has ended this pause.
        idleMicros = maySkip && this.#stage.callbacks() === callbacks + 1 ? idleMicros + pauseMicros : 0;
        pausedMicros += pauseMicros;
        if (pausedMicros + LOOK_MICROS > slowedMicros(idleMicros) || quietMicros >= withinMicros) break;
      }
    }
  }

  #pause(wait: Wait, duration: Micros): Promise<void> {
    return new Promise((resolve, reject) => {
      wait.wake = resolve;
      wait.waiter.pause(duration).then(resolve, reject);
    });
  }

  /** An assertion of a library has thrown where only a client would learn of it. */
  thrown(error: Error): void {
    this.#fail('assert', 'the assertion holds', error.message, this.#located(error, error.message));
  }

  /** Fails the run for an assertion whose error has not arrived anywhere. */
  #judgeCaught(): void {
    for (const error of this.#takeCaught?.() ?? []) {
      if (this.#failed || this.errors.selects(error)) continue;
      const seen = `the error of a failed assertion has not reached the test: ${error.message}`;
      this.#failUnlessPast('assert', 'the assertion holds', seen, this.#located(error, error.message));
    }
  }

  /** A check of this package has failed, where it must not throw. @param error shows the place in the user's code. */
  found(check: string, expected: string, seen: string, evidence: Evidence, error?: Error): void {
    this.#failUnlessPast(check, expected, seen, { ...(error && this.#located(error)), ...evidence });
  }

  history(model: HistoryModelName, options: HistoryOptions = {}): RecordedHistory {
    checkOptions('sim.history', options, HISTORY_OPTIONS);
    const { consistency = CONSISTENCY_DEFAULT } = options;
    if (!HISTORY_MODELS.includes(model))
      throw new UsageError(`sim.history knows no model '${model}'; choose one of ${HISTORY_MODELS.join(', ')}`);
    if (!CONSISTENCY_MODELS.includes(consistency))
      throw new UsageError(`sim.history knows no consistency model '${consistency}'; choose one of ${CONSISTENCY_MODELS.join(', ')}`);
    if (consistency !== CONSISTENCY_DEFAULT && !TRANSACTION_MODELS.includes(model)) {
      rejectInput(
        `sim.history checks the model '${model}' for linearizability, so consistency '${consistency}' would have no effect; remove it, or use ${TRANSACTION_MODELS.join(' or ')}`,
      );
    }
    const history = new RecordedHistory(model, consistency);
    this.#histories.push(history);
    return history;
  }

  /** The result of a check that a workload has made itself. A violation throws, as a failed assertion does. */
  judge(name: string, violation: HistoryViolation | undefined, evidence?: Evidence): void {
    if (violation === undefined) return this.#stage.held(name, 1);
    this.#fail(violation.check, violation.expected, violation.seen, { ...historyOf(violation), ...evidence });
    throw new AssertionFailed(violation.seen);
  }

  sometimes(name: string, given: unknown): void {
    const condition = this.#holds('sometimes', name, given);
    const known = this.#reached.get(name);
    if (known === true || known === condition) return;
    this.#reached.set(name, condition);
    this.#emit({ type: 'goal', goal: name, reached: condition });
  }

  /** Called after every step of the run. */
  settled(): void {
    if (this.#always.size === 0) return;
    if (this.#ambient === undefined) this.#step();
    else actingFor(this.#ambient, this.#step);
  }

  readonly #step = (): void => {
    if (this.#failed) return;
    for (const [name, { check, call }] of this.#always) {
      let seen: unknown;
      let thrown: Evidence | undefined;
      try {
        seen = check();
      } catch (error) {
        // In its last step, the function may have closed what the check reads.
        if (error instanceof NotReadyError || (this.#hasEnded && !isAssertion(error))) continue;
        seen = messageOf(error);
        if (error instanceof Error) thrown = this.#located(error, error.message);
      }
      this.#unchecked.delete(name);
      if (isPromise(seen)) {
        seen.then(undefined, () => undefined);
        seen = 'sim.always cannot wait for a promise; pass a function that is not async, or use sim.eventually';
      }
      const unclear = unclearResult(seen);
      if (unclear !== undefined)
        seen = `sim.always got ${unclear}, which may mean true or false; return a boolean or a string, or nothing if the check only makes assertions`;
      if (seen === false || typeof seen === 'string') {
        const evidence = thrown?.place === undefined ? this.#located(call, seen) : thrown;
        if (this.#failUnlessPast(name, name, seen === false ? 'it does not hold' : seen, evidence)) return;
      } else this.#stage.held(name, 1);
    }
  };

  /** The function has returned, so histories are complete. */
  ended(): void {
    this.#hasEnded = true;
    this.#judgeCaught();
    // The run may stop within this step.
    this.#step();
    for (const [nth, history] of this.#histories.entries()) {
      if (history.hasMetNamesake) this.#stage.caveat(NAMESAKE);
      const { violation, whyUndecided } = history.judge();
      this.#stage.judged(`history/${nth}`, history.hasResult ? whyUndecided && undecidedCheck(history.check, whyUndecided) : EMPTY_HISTORY);
      this.#stage.held(history.check, history.hasResult && whyUndecided === undefined && violation === undefined ? 1 : 0);
      if (violation === undefined || this.#failed) continue;
      if (violation === 'unknown') this.#emit({ type: 'history.undecided' });
      else this.#fail(violation.check, violation.expected, violation.seen, historyOf(violation));
    }
    for (const name of this.#always.keys()) {
      const text = `The invariant '${name}' was never checked: the simulation ended first, or its database was locked or not ready all the time.`;
      this.#stage.judged(`always/${name}`, this.#unchecked.has(name) ? { id: `never-checked/${name}`, text } : undefined);
    }
    for (const wait of this.#waits) {
      const text = `The check '${wait.name}' was never decided: the simulation or its host ended first. Await sim.eventually.`;
      this.#stage.caveat({ id: `never-checked/${wait.name}`, text });
      if (!wait.waiter.isTest() || this.#met.has(wait.name)) continue;
      wait.isLeftBehind = true;
      wait.wake?.();
    }
    this.#always.clear();
  }

  /** Promises, functions and empty results of queries are truthy, whatever they say. */
  #holds(method: string, name: string, condition: unknown): boolean {
    if (isPromise(condition)) this.#refuse(`sim.${method} got a promise for '${name}'; await it first`);
    if (typeof condition === 'function') this.#refuse(`sim.${method} got a function for '${name}'; call it first`);
    // An assertion may test that a list exists.
    return Boolean(condition) && (method === 'assert' || !isEmptyArray(condition));
  }

  /** Programs may catch the error, so it also fails the run directly. */
  #refuse(message: string): never {
    this.#fail('assert', 'a condition that is true or false', message);
    throw new UsageError(message);
  }

  #located(call: Error, message?: unknown): Evidence {
    return placeEvidence(this.#environment, call, message, this.#stage.calls.isUsed);
  }

  /**
   * Returns whether the run has failed. It is not for a wait, since the code behind that needs its result, nor for a history, which reports only
   * its worst finding.
   */
  #failUnlessPast(check: string, expected: string, seen: string, evidence: Evidence): boolean {
    if (this.#stage.goesPast({ invariant: check, seen, ...evidence })) return false;
    this.#fail(check, expected, seen, evidence);
    return true;
  }

  #fail(check: string, expected: string, seen: string, evidence?: Evidence): void {
    this.#failed = true;
    this.#stage.held(check, 0);
    const event: CheckEvent = { type: 'check.failed', check, expected, seen };
    if (evidence !== undefined) keepEvidence(event, evidence);
    if (evidence?.seenInIds !== undefined) describeEvent(event, rewordedFailure(evidence.seen ?? seen));
    this.#emit(event);
  }

  #emit(event: CheckEvent): void {
    this.#platform.tracer.emit(event);
  }
}
