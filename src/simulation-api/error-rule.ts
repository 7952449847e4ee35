/** The one rule by which an error of a generated call, of an operation of a workload or of a request handler fails the run. */
import type { Environment } from '../core/environment.js';
import { isProgrammingError } from '../core/programming-errors.js';
import type { MayThrow } from '../core/scenario.js';
import { UsageError } from '../core/usage-error.js';
import { isOperationFailed } from './sim.js';

export const IF_EXPECTED = "If that error is expected, select it with the option 'mayThrow'.";

/** A cause may be a getter that makes a new error each time. */
const CAUSES_MAX = 1_000;

/** By name, since a test runner may give a test classes of its own. */
export const nameOf = (error: unknown): unknown => (Object(error) as Partial<Error>).name;

/** Of `node:assert`, Chai or Vitest. */
export const isAssertion = (error: unknown): boolean => nameOf(error) === 'AssertionError';

/** The error, and all that it wraps as a cause, as an AggregateError or as a SuppressedError. */
function withCauses(error: unknown): readonly Error[] {
  const found = new Set([error]);
  for (const one of found) {
    const { cause, errors, error: last, suppressed } = Object(one) as Partial<AggregateError & SuppressedError>;
    const inner: readonly unknown[] = [
      cause,
      ...(Array.isArray(errors) ? errors : []),
      ...(suppressed === undefined ? [] : [last, suppressed]),
    ];
    if (found.size < CAUSES_MAX) for (const each of inner) found.add(each);
  }
  return [...found].filter((one): one is Error => typeof nameOf(one) === 'string');
}

export class ErrorRule {
  readonly #mayThrow: MayThrow | undefined;
  readonly #environment: Environment | undefined;

  constructor(mayThrow: MayThrow | undefined, environment: Environment | undefined) {
    this.#mayThrow = mayThrow;
    this.#environment = environment;
  }

  /**
   * The error or the cause that fails the run: a failed assertion, or an error of the engine or of Node that nothing has provoked.
   * @param isProvoked whether something has happened that can make correct code fail.
   */
  unexpectedIn(error: unknown, isProvoked: boolean): Error | undefined {
    if (error instanceof UsageError || isAssertion(error) || nameOf(error) === 'ReferenceError') return error as Error;
    const all = withCauses(error);
    const assertion = all.find((one) => isAssertion(one) && !this.selects(one));
    if (assertion !== undefined || isProvoked) return assertion;
    // To expect a wrapper is not to expect every bug inside it.
    const mistake = all.find((one) => this.isMistake(one));
    if (mistake !== undefined || isOperationFailed(error)) return mistake;
    const ofPlatform = all.find((one) => this.#environment?.isOfPlatform?.(one) === true && !this.expects(one));
    return ofPlatform === undefined || this.expects(error) ? undefined : ofPlatform;
  }

  /** Whether the error itself shows a mistake in the code, whatever has provoked it. */
  isMistake(error: unknown): boolean {
    return isProgrammingError(error, this.#environment?.placeOf) && !this.selects(error);
  }

  expects(error: unknown): boolean {
    return this.#mayThrow === true || this.selects(error);
  }

  /** Whether `mayThrow` is a function that accepts it. */
  selects(error: unknown): boolean {
    return typeof this.#mayThrow === 'function' && this.#mayThrow(error as Error);
  }
}
