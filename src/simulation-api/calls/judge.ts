/** The checks that come with generated calls, and their events. Nothing here throws, since the code under test could catch that. */
import type { CallEvent } from '../../core/call-events.js';
import { PLAN_FITS } from '../../core/call-plan.js';
import type { Environment } from '../../core/environment.js';
import type { Asked } from '../../core/run.js';
import type { Stage } from '../../core/scenario.js';
import { IF_EXPECTED, isAssertion, nameOf } from '../error-rule.js';
import type { Leftovers } from '../leftovers.js';
import type { Checks } from '../running-checks.js';

const STATEMENTS = {
  'calls/settle': 'every call settles',
  'calls/limit': 'a callback stays within its limit',
  'calls/close': 'no callback runs after close',
  'calls/error': 'no call fails with an unexpected error',
  [PLAN_FITS]: 'the calls of the case fit the test',
} as const;

type CallCheck = keyof typeof STATEMENTS;

/** An API rejects a wrong call with these. `fetch` reports a failure of the network as a TypeError with a cause. */
const isWrongCall = (error: unknown): error is Error =>
  (nameOf(error) === 'TypeError' || nameOf(error) === 'RangeError') && (error as Error).cause === undefined;

/** How a call of a method or of a callback has ended. */
export interface Outcome {
  readonly isFailed: boolean;
  /** The result or the error. */
  readonly value: unknown;
}

export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** Calls `ended` at once, unless the work returns a promise. */
export function attempt(work: () => unknown, ended: (outcome: Outcome) => void): void {
  let returned: unknown;
  try {
    returned = work();
  } catch (error) {
    return ended({ isFailed: true, value: error });
  }
  if (!isThenable(returned)) return ended({ isFailed: false, value: returned });
  returned.then(
    (value) => ended({ isFailed: false, value }),
    (error: unknown) => ended({ isFailed: true, value: error }),
  );
}

/** A stack would show how the generator got here, and so make one failure look like several. */
export const withoutStack = <E extends Error>(error: E): E => Object.assign(error, { stack: `${error.name}: ${error.message}` });

export class Judge {
  readonly stage: Stage;
  readonly leftovers: Leftovers;
  readonly #checks: Checks;
  readonly #environment: Environment | undefined;
  #isProvoked = false;

  constructor(stage: Stage, checks: Checks, environment: Environment | undefined, leftovers: Leftovers) {
    this.stage = stage;
    this.leftovers = leftovers;
    this.#checks = checks;
    this.#environment = environment;
  }

  /** @param shown is called only in a run that is recorded. */
  emit(event: CallEvent, shown?: () => string): void {
    if (!this.leftovers.isAbandoned) this.stage.calls.emit(event, shown);
  }

  show(value: unknown): string {
    return this.#environment?.show?.(value) ?? typeof value;
  }

  /** @param finding tells the failures of one check apart, such as the name of the method. */
  check(check: CallCheck, finding: string, problem: string | false): void {
    if (problem === false) this.stage.held(check, 1);
    else this.#checks.found(check, STATEMENTS[check], problem, { finding });
  }

  /** What happens after the test has returned is hardly checked, so it does not count. */
  asked(asked: Asked): void {
    if (!this.#checks.hasEnded) this.stage.asked(asked);
  }

  /** The case names something that the test does not have. */
  unfit(why: string): undefined {
    this.check(PLAN_FITS, 'unfit', `the case no longer fits: ${why}. Undo that change, or save a new case.`);
  }

  /** A callback has failed or a signal has aborted, which can make correct code fail from now on. */
  provoke(): void {
    this.#isProvoked = true;
  }

  /** A method or a callback has failed, which it may do with most errors. */
  failed(name: string, error: unknown, isProvoked = false): void {
    const { errors } = this.#checks;
    const isWrong = this.#isAssertion(error) || errors.isMistake(error) || (isWrongCall(error) && !errors.expects(error));
    const unexpected = isWrong ? error : errors.unexpectedIn(error, isProvoked || this.#isProvoked || this.stage.isDisturbed());
    if (unexpected === undefined) return;
    const words = unexpected === error ? this.show(error) : `${this.show(error)}, because of ${this.show(unexpected)}`;
    this.broke(name, unexpected, errors.isMistake(unexpected) ? words : `${words}. ${IF_EXPECTED}`);
  }

  /** Code of the test that only makes checks has thrown. */
  broke(name: string, error: unknown, words = `${this.show(error)}. If that error is expected, catch it.`): void {
    if (this.#isAssertion(error)) return this.#checks.thrown(error);
    // The messages of the engine differ between versions of Node, so they stay out of the trace.
    const seen = `${name} fails with ${words}`;
    const finding = `${name} ${String(nameOf(error))}`;
    this.#checks.found(
      'calls/error',
      STATEMENTS['calls/error'],
      `an unexpected error in ${name}`,
      { finding, seen },
      error instanceof Error ? error : undefined,
    );
  }

  #isAssertion(error: unknown): error is Error {
    return isAssertion(error) || this.#environment?.assertionOf?.(error) !== undefined;
  }
}
