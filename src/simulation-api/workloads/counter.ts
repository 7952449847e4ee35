/** Adds and reads of one counter. */
import { disagreement } from './convergence.js';
import { aboutNodes, acknowledged, type Caller, checked, done, type Guarantee } from './guarantee.js';

const AMOUNT_MAX = 5;

export const counter: Guarantee<'counter', number> = {
  statement: 'all nodes have the same count, with every acknowledged add',
  functions: { add: 'add', read: 'read' },
  kinds: ['add', 'add', 'read'],
  model: 'jepsen-counter',
  options: ['staleReads'],
  start(system, { options, invocations }) {
    const read = (caller: Caller) =>
      caller.call('read', null, async (client) => checked('read', await system.read(client), 'an integer', Number.isSafeInteger));
    return {
      perform({ kind, size }, caller) {
        const amount = 1 + (size % AMOUNT_MAX);
        return kind === 'read' ? read(caller) : caller.call('add', amount, (client) => done(system.add(amount, client)));
      },
      read,
      pending(views) {
        const least = acknowledged(invocations(), 'add').reduce((sum, { call }) => sum + Number(call.value), 0);
        return (
          aboutNodes(views, (count) => (count < least ? `has ${count}, and adds of ${least} were acknowledged` : undefined)) ??
          disagreement(views)
        );
      },
      weak: {
        forbids({ value }) {
          const [, count, most] = value as readonly [least: number, count: number, most: number];
          return options.staleReads !== true || count > most || count < 0;
        },
      },
    };
  },
};
