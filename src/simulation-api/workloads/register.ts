/** Reads, writes and compare-and-set on two keys. The history decides everything, so the final reads only have to succeed. */
import { checked, type Caller, done, type Guarantee, isNumberOrNull, pick } from './guarantee.js';

const KEYS = ['x', 'y'] as const;

export const register: Guarantee<'register', true> = {
  statement: 'every node responds to reads',
  functions: { read: 'read', write: 'write', cas: 'cas' },
  optional: ['cas'],
  kinds: ['write', 'read', 'read', 'cas'],
  model: 'kv',
  start(system, { next }) {
    const latest = new Map<string, number>();
    const read = (key: string, caller: Caller) =>
      caller.call('read', [key, null], async (client) => [
        key,
        checked('read', await system.read(key, client), 'a number or null', isNumberOrNull),
      ]);
    return {
      perform({ kind, key: number }, caller) {
        const key = pick(KEYS, number);
        if (kind === 'read') return read(key, caller);
        const expected = latest.get(key) ?? 0;
        const value = next();
        const cas = system.cas?.bind(system);
        if (kind === 'write' || cas === undefined) {
          latest.set(key, value);
          return caller.call('write', [key, value], (client) => done(system.write(key, value, client)));
        }
        return caller.call('cas', [key, [expected, value]], async (client) => {
          const isSet = checked('cas', await cas(key, expected, value, client), 'true or false', (result) => typeof result === 'boolean');
          if (isSet) latest.set(key, value);
          return [key, isSet];
        });
      },
      async read(caller) {
        for (const key of KEYS) if ((await read(key, caller)) === undefined) return undefined;
        return true;
      },
      pending: () => undefined,
    };
  },
};
