/** `expect.assertions` and its relatives for each run. Vitest would count the assertions of all runs together. */
import { AssertionError } from 'node:assert';
import { expect, type ExpectStatic, type TestContext } from 'vitest';
import { hasOwnExpect, runtimeConfig } from './internals.js';

type Counts = Pick<ReturnType<ExpectStatic['getState']>, 'assertionCalls' | 'expectedAssertionsNumber'>;

const asAssertion = (error: Error | null | undefined): Error =>
  Object.assign(error ?? new AssertionError({ message: 'expected any number of assertion, but got none' }), { name: 'AssertionError' });

export class AssertionCounts {
  readonly #context: TestContext;
  /** Hooks that ran outside of the runs may have changed them. */
  readonly #initial = new Map<ExpectStatic, Counts>();
  #hasAsserted = false;

  constructor(context: TestContext) {
    this.#context = context;
    const { assertionCalls, expectedAssertionsNumber = null } = this.#expect.getState();
    // Concurrent tests share the global `expect`.
    if (context.task.concurrent !== true || hasOwnExpect(context))
      this.#initial.set(this.#expect, { assertionCalls, expectedAssertionsNumber });
  }

  get #expect(): ExpectStatic {
    return hasOwnExpect(this.#context) ? this.#context.expect : expect;
  }

  beginRun(): void {
    this.#expect.setState(this.#initial.get(this.#expect) ?? { assertionCalls: 0, expectedAssertionsNumber: null });
  }

  /** Throws as Vitest does. @param needsOwn whether an assertion of another run does not satisfy `expect.hasAssertions` */
  check(needsOwn: boolean): void {
    const state = this.#expect.getState();
    const { assertionCalls, expectedAssertionsNumber } = state;
    if (assertionCalls !== (expectedAssertionsNumber ?? assertionCalls)) throw asAssertion(state.expectedAssertionsNumberErrorGen?.());
    const needsAny = state.isExpectingAssertions === true || runtimeConfig().expect.requireAssertions === true;
    if (needsOwn && needsAny && assertionCalls === 0) throw asAssertion(state.isExpectingAssertionsError);
    if (expectedAssertionsNumber !== null) this.#expect.setState({ expectedAssertionsNumber: null });
    if (needsOwn && needsAny) this.#expect.setState({ isExpectingAssertions: false });
  }

  /** Leaves Vitest a state in which it only asks whether any run has asserted. */
  endRun(): void {
    const { assertionCalls } = this.#expect.getState();
    this.#hasAsserted ||= assertionCalls > 0;
    if (this.#hasAsserted && assertionCalls === 0) this.#expect.setState({ assertionCalls: 1 });
  }
}
