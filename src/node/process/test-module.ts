/** `node:test` for a program. Node's test runner belongs to the real process, so a test would run outside the simulation, and its failure would be lost. */
import type { RunningProcess } from '../../core/environment.js';
import { refuse } from '../refusals.js';

/** Refuses every function of the module, such as `test`, `describe.only` and `run`. Its objects, such as `mock`, need no runner. */
export function testModule(nodes: object, running: RunningProcess): object {
  const refusing: ProxyHandler<object> = {
    apply: () => refuse(running, 'the test runner of node:test'),
    get(target, key) {
      const value: unknown = Reflect.get(target, key);
      return typeof value === 'function' && Object.hasOwn(target, key) ? new Proxy(value, refusing) : value;
    },
  };
  return new Proxy(nodes, refusing);
}
