/**
 * The connections of undici. Every copy of it in a thread, also the one in Node, takes its dispatcher from the global object. So requests of a
 * simulated process would use connections of the host, or of another process. Here each process gets its own dispatcher, or a refusal.
 */
import { type Rule, standIn } from './gate.js';
import type { Entry, Section } from './swap.js';

/** The versions of the interface of dispatchers that undici keeps apart. */
export const DISPATCHER_KEYS: readonly symbol[] = ['undici.globalDispatcher.1', 'undici.globalDispatcher.2'].map((key) => Symbol.for(key));

/** The name under which an environment provides a dispatcher. The receiver of the call is the host's dispatcher, its argument the key. */
export const DISPATCHER = 'undici.Dispatcher';

const rule: Rule = {
  kind: 'refused',
  api: DISPATCHER,
  remedy: 'use platform.transport to other nodes, platform.services to peers outside',
};

/** Stands for the dispatcher of the process that uses it, and outside of one for the host's own. */
function shared(own: object, key: symbol): object {
  const read = standIn(() => own, rule);
  const current = (): object => Reflect.apply(read, own, [key]) as object;
  return new Proxy(own, {
    get(_target, name) {
      const dispatcher = current();
      const value: unknown = Reflect.get(dispatcher, name);
      return typeof value === 'function' && name !== 'constructor' ? (value.bind(dispatcher) as unknown) : value;
    },
    getPrototypeOf: () => Reflect.getPrototypeOf(current()),
  });
}

const entryOf = (key: symbol): Entry => ({
  key,
  replace: (original) =>
    typeof original.value === 'object' && original.value !== null
      ? { ...original, value: shared(original.value as object, key) }
      : undefined,
});

export const dispatcherSection: Section = {
  name: 'globalThis',
  locate: () => globalThis,
  entries: () => DISPATCHER_KEYS.map(entryOf),
};
