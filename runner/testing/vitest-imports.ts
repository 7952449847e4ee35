/** Vitest serves `import()` and `recordArtifact` from another process, which the guard cannot see. */
import { asObject, framesBelow, globalObject, memberOf, REFUSED_IMPORT, type Rule, standIn } from '../../src/sim/guard/gate.js';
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
  ['onTaskUpdate', { ...REFUSED_ARTIFACT, passes: () => !isRecordingArtifact() }],
  ['onTaskArtifactRecord', REFUSED_ARTIFACT],
]);

let updates: Promise<unknown> | undefined;

/** Await it before a run. `recordArtifact` waits for Vitest's reports of progress, and would then go on outside of the simulation. */
export const progressReported = (): Promise<unknown> | undefined => updates;

/** Makes the guard refuse these requests. Does nothing outside of Vitest. */
export function guardVitestImports(): void {
  const worker = globalObject('__vitest_worker__');
  const rpc = asObject(memberOf(worker, 'rpc'));
  if (worker === undefined || rpc === undefined) return;
  const guarded = new Proxy(rpc, {
    get(target, key) {
      const call: unknown = Reflect.get(target, key);
      const rule = REFUSED.get(key);
      if (rule === undefined) return call;
      return standIn((...args) => {
        const response = Reflect.apply(call as Callable, target, args);
        if (key === 'onTaskUpdate') updates = Promise.allSettled([updates, response]).then(() => undefined);
        return response;
      }, rule);
    },
  });
  Reflect.set(worker, 'rpc', guarded);
}
