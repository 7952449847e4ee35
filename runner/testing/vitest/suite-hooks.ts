/** Takes the hooks of a test away from Vitest, which would call them once for all seeds. */
import type { RunnerTestCase, RunnerTestSuite } from 'vitest';
import { type AroundHook, collecting, type Hook, runtimeConfig } from './internals.js';

/** The hooks of one suite, in the order of their calls. */
export interface SuiteHooks {
  readonly suite: RunnerTestSuite;
  readonly around: readonly AroundHook[];
  readonly before: readonly Hook[];
  readonly after: readonly Hook[];
}

const testsWithOwnHooks = new WeakSet<object>();
const originals = new WeakMap<object, unknown>();

function suitesOf({ suite, file }: RunnerTestCase | RunnerTestSuite): readonly RunnerTestSuite[] {
  return suite === undefined ? [file] : [...suitesOf(suite), suite];
}

function replaceEach<T extends object>(hooks: T[], replace: (hook: T) => T): void {
  for (const [at, hook] of hooks.entries()) {
    if (originals.has(hook)) continue;
    // Vitest keeps timeouts in properties of a hook.
    const replacement = Object.assign(replace(hook), hook);
    originals.set(replacement, hook);
    hooks[at] = replacement;
  }
}

const skipping =
  (hook: Hook): Hook =>
  (context, suite) =>
    testsWithOwnHooks.has(context.task) ? undefined : hook(context, suite);

const skippingAround =
  (hook: AroundHook): AroundHook =>
  (runTest, context, suite) =>
    testsWithOwnHooks.has(context.task) ? runTest() : hook(runTest, context, suite);

/** Call it after the file is collected, and before the test begins. */
export function takeHooks(task: RunnerTestCase): void {
  testsWithOwnHooks.add(task);
  for (const suite of suitesOf(task)) {
    const { beforeEach, afterEach, aroundEach = [] } = collecting.getSuiteHooks(suite);
    replaceEach(beforeEach, skipping);
    replaceEach(afterEach, skipping);
    replaceEach(aroundEach, skippingAround);
  }
}

const originalOf = <T extends object>(hook: T): T => (originals.get(hook) as T | undefined) ?? hook;

/** For what runs after a test. */
export const inClosingOrder = <T>(hooks: readonly T[]): readonly T[] =>
  runtimeConfig().sequence.hooks === 'stack' ? hooks.toReversed() : hooks;

/** The hooks of a group start together, after those of the group before have ended. */
export const inGroups = <T>(hooks: readonly T[]): readonly (readonly T[])[] =>
  runtimeConfig().sequence.hooks === 'parallel' ? [hooks] : hooks.map((hook) => [hook]);

/** The outermost suite first, without the suites that have no hooks. */
export function hooksOf(task: RunnerTestCase): readonly SuiteHooks[] {
  return suitesOf(task).flatMap((suite) => {
    const { beforeEach, afterEach, aroundEach = [] } = collecting.getSuiteHooks(suite);
    if (beforeEach.length + afterEach.length + aroundEach.length === 0) return [];
    return {
      suite,
      around: aroundEach.map(originalOf),
      before: beforeEach.map(originalOf),
      after: inClosingOrder(afterEach.map(originalOf)),
    };
  });
}
