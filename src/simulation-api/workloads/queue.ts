/** A queue with acknowledgements. A delivery is recorded before it is acknowledged, so a lost response excuses no lost value. */
import { acknowledged, type Caller, checked, done, type Guarantee, isNumberOrNull } from './guarantee.js';
import { listed } from './sets.js';
import { takesUpdates } from './trial-updates.js';

export const queue: Guarantee<'queue', true> = {
  statement: 'every acknowledged value is delivered',
  functions: { enqueue: 'enqueue', dequeue: 'dequeue', acknowledge: null },
  kinds: ['enqueue', 'dequeue'],
  model: 'total-queue',
  start(system, { options, next, invocations }) {
    let enqueues = 0;
    let hasAcknowledged = false;
    async function take(caller: Caller): Promise<number | null | undefined> {
      const value = await caller.call('dequeue', null, async (client) =>
        checked('dequeue', await system.dequeue(client), 'a number or null', isNumberOrNull),
      );
      if (typeof value !== 'number') return value;
      const result = await caller.call('acknowledge', value, (client) => done(system.acknowledge(value, client)));
      hasAcknowledged ||= result !== undefined;
      return value;
    }
    function lost(): readonly number[] {
      const delivered = new Set(acknowledged(invocations(), 'dequeue').map(({ answer }) => answer?.value));
      return acknowledged(invocations(), 'enqueue').flatMap(({ call }) => (delivered.has(call.value) ? [] : [Number(call.value)]));
    }
    return {
      perform({ kind }, caller) {
        if (kind === 'dequeue') return take(caller);
        const value = next();
        enqueues++;
        return caller.call('enqueue', value, (client) => done(system.enqueue(value, client)));
      },
      async read(caller) {
        if (!takesUpdates(options, caller.node)) return true;
        // Bounded, since a queue may deliver for ever. The next round continues.
        for (let taken = 0; taken <= enqueues; taken++) {
          const value = await take(caller);
          if (value === undefined) return undefined;
          if (value === null) break;
        }
        return true;
      },
      pending: () => (lost().length === 0 ? undefined : `lost: no node delivers ${listed(lost())}`),
      missing: () => ({ values: lost() }),
      // A queue that never removes a value cannot lose one.
      whyUndecided: () => (hasAcknowledged ? undefined : { reason: 'acknowledge never succeeded', remedy: 'Find out why it fails.' }),
      weak: { forbids: ({ kind }) => kind === 'unexpected' || kind === 'aborted' },
    };
  },
};
