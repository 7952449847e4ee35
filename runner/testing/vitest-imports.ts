/** Vitest serves `import()` and `recordArtifact` from another process, which the guard cannot see. */
import { asObject, globalObject, memberOf, REFUSED_IMPORT, type Rule, standIn } from '../../src/sim/guard/gate.js';
import type { Callable } from '../../src/core/ambient.js';

const REFUSED = new Map<PropertyKey, Rule>([
  ['fetch', REFUSED_IMPORT],
  ['resolve', REFUSED_IMPORT],
  ['onTaskArtifactRecord', { kind: 'refused', api: 'recordArtifact', remedy: "use annotate of the test's context" }],
]);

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
      return standIn((...args) => Reflect.apply(call as Callable, target, args), rule);
    },
  });
  Reflect.set(worker, 'rpc', guarded);
}
