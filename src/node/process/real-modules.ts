/**
 * Modules of Node that act on the tool's real process and machine. Packages load them to probe for a debugger or to compute in WebAssembly,
 * which does no harm. So they stay usable, and a call that leaves the simulation gives the run a caveat.
 */
import type { Callable } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';

const INSPECTOR = { names: ['open', 'waitForDebugger', 'Session'], reaches: 'the real process, in which all hosts run' };

const REACHING: Readonly<Record<string, { readonly names: readonly string[]; readonly reaches: string }>> = {
  domain: { names: ['create', 'createDomain', 'Domain'], reaches: 'no uncaught exception of the program' },
  ffi: { names: ['dlopen', 'DynamicLibrary'], reaches: 'native code, whose state all hosts share' },
  inspector: INSPECTOR,
  'inspector/promises': INSPECTOR,
  repl: { names: ['start', 'REPLServer'], reaches: 'the real process and its modules' },
  trace_events: { names: ['createTracing'], reaches: 'the real process and its disk' },
  v8: { names: ['setFlagsFromString', 'promiseHooks'], reaches: 'the engine, which all hosts share' },
  wasi: { names: ['WASI'], reaches: 'the real clock, randomness and files' },
};

function withCaveats(running: RunningProcess, name: string, nodes: object): object {
  const { names = [], reaches = '' } = REACHING[name] ?? {};
  const watched = new Map<PropertyKey, unknown>();
  for (const key of names) {
    const note = (): void =>
      running.caveat({
        id: `real/${name}.${key}`,
        text: `A program used ${key} of node:${name}, which is not simulated and reaches ${reaches}. If the run depends on that, replace the module that calls it with the option 'modules'.`,
      });
    const original: unknown = Reflect.get(nodes, key);
    const noting: ProxyHandler<Callable> = {
      apply(target, receiver, args) {
        note();
        return Reflect.apply(target, receiver, args);
      },
      construct(target, args, newTarget) {
        note();
        return Reflect.construct(target, args, newTarget) as object;
      },
    };
    const watch = (one: unknown): unknown => (typeof one === 'function' ? new Proxy(one as Callable, noting) : one);
    const isNamespace = typeof original === 'object' && original !== null;
    watched.set(
      key,
      isNamespace ? Object.fromEntries(Object.entries(original).map(([member, one]) => [member, watch(one)])) : watch(original),
    );
  }
  return new Proxy(nodes, { get: (target, key) => watched.get(key) ?? (Reflect.get(target, key) as unknown) });
}

/** By the names of the modules. Each function takes Node's own module. */
export const realModules = (running: RunningProcess): Readonly<Record<string, (nodes: unknown) => object>> =>
  Object.fromEntries(Object.keys(REACHING).map((name) => [name, (nodes: unknown) => withCaveats(running, name, nodes as object)]));
