/** Vitest serves `import()` from another process, which the guard cannot see. */
import { asObject, globalObject, memberOf, REFUSED_IMPORT, standIn } from '../../src/sim/guard/gate.js';
import type { Callable } from '../../src/core/ambient.js';

/** Makes the guard refuse the requests of Vitest's module loader. Does nothing outside of Vitest. */
export function guardVitestImports(): void {
  const worker = globalObject('__vitest_worker__');
  const rpc = asObject(memberOf(worker, 'rpc'));
  if (worker === undefined || rpc === undefined) return;
  const guarded = new Proxy(rpc, {
    get(target, key) {
      const call: unknown = Reflect.get(target, key);
      if (key !== 'fetch' && key !== 'resolve') return call;
      return standIn((...args) => Reflect.apply(call as Callable, target, args), REFUSED_IMPORT);
    },
  });
  Reflect.set(worker, 'rpc', guarded);
}
