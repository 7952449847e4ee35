/** Vitest serves `recordArtifact` from another process, which the guard cannot see. So it does imports, unless `vitest-modules.ts` has taken them. */
import { asObject, framesBelow, globalObject, memberOf, REFUSED_IMPORT, type Rule, standIn, unguarded } from '../../src/sim/guard/gate.js';
import type { Callable } from '../../src/core/ambient.js';

const REFUSED_ARTIFACT: Rule = { kind: 'refused', api: 'recordArtifact', remedy: "use annotate of the test's context" };

const FRAMES_MAX = 20;

/** Vitest also reports its progress just after a hang, while the terminated process still counts as running. */
function isRecordingArtifact(): boolean {
  return framesBelow(isRecordingArtifact, FRAMES_MAX).some((frame) => frame.getFunctionName() === 'recordArtifact');
}

const REFUSED = new Map<PropertyKey, Rule>([
  ['fetch', REFUSED_IMPORT],
  ['resolve', REFUSED_IMPORT],
  ['onTaskArtifactRecord', REFUSED_ARTIFACT],
]);

let updates: Promise<unknown> | undefined;

/** Await it before a run. `recordArtifact` waits for Vitest's reports of progress, and would then go on outside of the simulation. */
export const progressReported = (): Promise<unknown> | undefined => updates;

const refuseArtifact = standIn(() => undefined, REFUSED_ARTIFACT);

/** The report is always sent, since it may have the results of earlier tests. */
function reportProgress(send: () => unknown): unknown {
  const response = unguarded(send);
  updates = Promise.allSettled([updates, response]).then(() => undefined);
  try {
    if (isRecordingArtifact()) refuseArtifact();
  } catch {
    // The run has failed already. Vitest would keep the error, and fail the whole file with it.
  }
  return response;
}

/** Makes the guard refuse these requests. Does nothing outside of Vitest. */
export function guardVitestImports(): void {
  const worker = globalObject('__vitest_worker__');
  const rpc = asObject(memberOf(worker, 'rpc'));
  if (worker === undefined || rpc === undefined) return;
  const guarded = new Proxy(rpc, {
    get(target, key) {
      const call: unknown = Reflect.get(target, key);
      if (key === 'onTaskUpdate') return (...args: unknown[]) => reportProgress(() => Reflect.apply(call as Callable, target, args));
      const rule = REFUSED.get(key);
      if (rule === undefined) return call;
      return standIn((...args) => Reflect.apply(call as Callable, target, args), rule);
    },
  });
  Reflect.set(worker, 'rpc', guarded);
}
