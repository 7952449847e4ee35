/**
 * Vitest answers `import()` from another process, which the guard cannot see. A host that waited for it would never continue in its run, and would
 * continue later outside of it.
 */
import { asObject, globalObject, memberOf, standIn } from '../../src/sim/guard/gate.js';
import type { Callable } from '../../src/core/ambient.js';

const REMEDY = "import the module at the top of the file, or start the program as a module: sim.host(name, './main.js')";

/** Makes the guard refuse the requests of Vitest's module loader. Does nothing outside of Vitest. */
export function guardVitestImports(): void {
  const worker = globalObject('__vitest_worker__');
  const rpc = asObject(memberOf(worker, 'rpc'));
  if (worker === undefined || rpc === undefined) return;
  const guarded = new Proxy(rpc, {
    get(target, key) {
      const call: unknown = Reflect.get(target, key);
      if (key !== 'fetch' && key !== 'resolve') return call;
      return standIn((...args) => Reflect.apply(call as Callable, target, args), { kind: 'refused', api: 'import()', remedy: REMEDY });
    },
  });
  Reflect.set(worker, 'rpc', guarded);
}
