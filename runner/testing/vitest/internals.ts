/** All that `simTest` uses of Vitest beyond its test API. ARCHITECTURE.md lists the parts that are not public. */
import { existsSync, readFileSync } from 'node:fs';
import * as vitest from 'vitest';
import type { RunnerTestCase, RunnerTestSuite, TestContext } from 'vitest';
import type { Callable } from '../../../src/core/ambient.js';
import type { Run } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { isCancellingTimeout, withoutFirstTimeout } from '../../../src/sim/guard/escapes.js';
import { asObject, globalObject, isSimulating, loading, memberOf } from '../../../src/sim/guard/gate.js';

export type Hook = (context: TestContext, suite: RunnerTestSuite) => unknown;
export type AroundHook = (runTest: () => Promise<void>, context: TestContext, suite: RunnerTestSuite) => unknown;

export interface Hooks {
  readonly beforeEach: Hook[];
  readonly afterEach: Hook[];
  /** Since Vitest 4.1. */
  readonly aroundEach?: AroundHook[];
}

type TestCallback = (context: TestContext) => unknown;

/** With the fields that Vitest's types hide. */
export type Task = RunnerTestCase & {
  onFinished?: TestCallback[];
  onFailed?: TestCallback[];
  /** `pending` is set by `skip` of the context. */
  readonly result?: { pending?: boolean };
};

interface Collecting {
  readonly getCurrentSuite: () => { readonly tasks: readonly RunnerTestCase[]; readonly options?: { readonly timeout?: number } };
  readonly getSuiteHooks: (suite: RunnerTestSuite) => Hooks;
}

/** Vitest 4.0 has these functions in an entry that Vitest 5 lacks. */
async function fromSuiteEntry(entry = 'vitest/suite'): Promise<Collecting> {
  const exported = (await import(entry)) as Collecting & { readonly getHooks: Collecting['getSuiteHooks'] };
  return { getCurrentSuite: exported.getCurrentSuite, getSuiteHooks: exported.getHooks };
}

export const collecting = (memberOf(vitest, 'TestRunner') as Collecting | undefined) ?? (await fromSuiteEntry());

interface RuntimeConfig {
  readonly sequence: { readonly hooks: 'stack' | 'list' | 'parallel' };
  readonly expect: { readonly requireAssertions?: boolean };
  readonly mockReset: boolean;
  readonly restoreMocks: boolean;
  readonly unstubEnvs: boolean;
  readonly unstubGlobals: boolean;
  readonly testTimeout: number;
  readonly hookTimeout: number;
}

export const runtimeConfig = (): RuntimeConfig => memberOf(globalObject('__vitest_worker__'), 'config') as RuntimeConfig;

/** Throws UsageError for a run that has failed because of the pool. In a `vm` context, Node's own code sees other globals than the test. */
export function checkPool({ reason = '' }: Run): void {
  const pool = memberOf(memberOf(globalObject('__vitest_worker__'), 'ctx'), 'pool');
  if (typeof pool !== 'string' || !pool.startsWith('vm') || !reason.includes('used the real')) return;
  throw new UsageError(
    `Vitest's pool '${pool}' is not supported: there, parts of Node such as fetch escape the simulation. Use the pool 'forks' or 'threads'.`,
  );
}

/** Whether the test has taken its own `expect` from its context. Vitest then counts the assertions of that one. */
export const hasOwnExpect = (context: TestContext): boolean => memberOf(context, '_local') === true;

/** The timers that Vitest has saved before any test could fake them. */
function safeTimers(): readonly object[] {
  const keys = Object.getOwnPropertySymbols(globalThis).filter(({ description }) => description === 'vitest:SAFE_TIMERS');
  return keys.flatMap((key) => asObject(Reflect.get(globalThis, key)) ?? []);
}

const WAITING_TIMERS = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'];

/** The timeout of the hook that was called last. */
let cancelledMs: number | undefined;

/** Lets `vi.waitFor`, `vi.waitUntil` and `expect.poll` wait in simulated time. @param guarded the timers with the guard's functions */
export function simulateWaiting(guarded: object): void {
  for (const timers of safeTimers()) {
    for (const name of WAITING_TIMERS) {
      const real = memberOf(timers, name) as Callable;
      const simulated = memberOf(guarded, name) as Callable;
      Reflect.set(timers, name, (...args: unknown[]) => {
        if (name === 'setTimeout' && isCancellingTimeout()) cancelledMs = Number(args[1]);
        return (isSimulating() && !isCancellingTimeout() ? simulated : real)(...args);
      });
    }
  }
}

/** A hook that times out would cancel all seeds. Returns its result, and its timeout or 0. */
export function callWithoutTimeout<Args extends unknown[]>(hook: (...args: Args) => unknown, ...args: Args): readonly [unknown, number] {
  if (hook.name !== 'runWithTimeout' || !isSimulating()) return [hook(...args), 0];
  // A hook that was declared before this package was imported has the real `setTimeout`.
  cancelledMs = undefined;
  return [withoutFirstTimeout(() => hook(...args)), cancelledMs ?? runtimeConfig().hookTimeout];
}

const snapshotReaders = new WeakSet<object>();

/** `toMatchFileSnapshot` would miss its file on the simulated disk, and accept any value as the first. */
export function readRealSnapshots(): void {
  const { environment } = vitest.expect.getState().snapshotState;
  if (snapshotReaders.has(environment)) return;
  snapshotReaders.add(environment);
  const read = environment.readSnapshotFile.bind(environment);
  environment.readSnapshotFile = async (path) =>
    isSimulating() ? loading(() => (existsSync(path) ? readFileSync(path, 'utf8') : null)) : read(path);
}

function keepsCallbacks(task: Task): boolean {
  task.context.onTestFinished(() => undefined, 1);
  task.context.onTestFailed(() => undefined, 1);
  return [task.onFinished?.pop(), task.onFailed?.pop()].every((callback) => callback?.name === 'runWithTimeout');
}

function marksSkips({ context, result }: Task): boolean {
  try {
    context.skip();
  } catch {
    // It always throws.
  }
  return result?.pending === true && Reflect.deleteProperty(result, 'pending');
}

const PROBES: Readonly<Record<string, (task: RunnerTestCase) => boolean>> = {
  'its saved timers': () => safeTimers().length > 0,
  'the config of its worker': () => memberOf(memberOf(runtimeConfig(), 'sequence'), 'hooks') !== undefined,
  'the callbacks of a test': keepsCallbacks,
  'the mark of a skipped test': marksSkips,
  'the requests of its worker': () => memberOf(globalObject('__vitest_worker__'), 'rpc') !== undefined,
  'the files of snapshots': () => typeof vitest.expect.getState().snapshotState.environment?.readSnapshotFile === 'function',
  "Node's list of open servers": () => typeof memberOf(process, '_getActiveHandles') === 'function',
  'the expect of a test': ({ context }) => '_local' in context,
  'the state of snapshots': () =>
    ['clearTest', 'match', '_addSnapshot'].every((name) => typeof memberOf(vitest.expect.getState().snapshotState, name) === 'function'),
};

/** Throws UsageError if this version of Vitest has changed one of the parts. */
export function checkVitest(task: RunnerTestCase): void {
  const changed = Object.entries(PROBES).flatMap(([part, probe]) => (probe(task) ? [] : part));
  if (changed.length === 0) return;
  throw new UsageError(
    `this Vitest has changed internals that simTest relies on: ${changed.join(', ')}; use check(), or update kelpie-dst`,
  );
}
