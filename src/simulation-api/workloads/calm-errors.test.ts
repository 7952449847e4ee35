import { expect, test } from 'vitest';
import { checkSeeds } from '../../../runner/testing/check-seeds.js';
import { OperationFailed, type Sim } from '../sim.js';
import { workload } from './workload.js';

type ErrorOf = (call: { sim: Sim; name: string; node: string; count: number }) => Error | undefined;

/** A correct counter whose operations may throw. Resolves to what fails. */
async function outcomeOf(errorOf: ErrorOf, options = {}): Promise<string | undefined> {
  const scenario = workload('counter', { guarantee: 'counter', faults: 'none', durationMs: 4_000, ...options }, (sim) => {
    let sum = 0;
    let count = 0;
    const perform = async (name: string, { node }, work: () => number): Promise<number> => {
      const error = errorOf({ sim, name, node, count: ++count });
      if (error !== undefined) throw error;
      return work();
    };
    return {
      nodes: ['a', 'b'],
      add: (amount, client) => perform('add', client, () => (sum += amount)),
      read: (client) => perform('read', client, () => sum),
    };
  });
  const failure = await checkSeeds(scenario, { seeds: 5 }, {});
  return failure && (failure.run.violations[0]?.seen ?? failure.run.reason);
}

const sometimes =
  (make: () => Error): ErrorOf =>
  ({ count }) =>
    count % 5 === 0 ? make() : undefined;
const torn = sometimes(() => new SyntaxError('Unexpected end of JSON input'));

test.each([{}, { faults: 'swarm' }, { mayThrow: ({ name }) => name === 'NotLeader' }])(
  'an operation that throws without a fault fails the run, with the options %j',
  async (options) =>
    expect(await outcomeOf(torn, options)).toMatch(/^\w+ at [ab] threw, although no fault had acted: .*JSON input.*mayThrow/),
);

test.each<[string, ErrorOf, object?]>([
  ['OperationFailed', sometimes(() => new OperationFailed('a conflict'))],
  ['its own timeout', sometimes(() => new DOMException('too slow', 'TimeoutError'))],
  ['any error, with mayThrow', torn, { mayThrow: true }],
  ['the errors that mayThrow selects', torn, { mayThrow: ({ name }) => name === 'SyntaxError' }],
  ['any error on a network that loses messages', torn, { lossPercent: 1 }],
  ['while the system starts', ({ sim }) => (sim.now() < 2_000 ? new Error('starting') : undefined)],
  ['until a leader is elected', ({ sim, name }) => (name === 'add' && sim.now() < 2_000 ? new Error('no leader') : undefined)],
  ['at a follower', ({ name, node }) => (name === 'add' && node === 'b' ? new Error('not the leader') : undefined), { everyNode: false }],
])('an operation may throw %s', async (_name, errorOf, options) => expect(await outcomeOf(errorOf, options)).toBeUndefined());

test('an operation may throw after a fault', async () => {
  const scenario = workload('counter', { guarantee: 'counter', faults: ['crash/kill'] }, (sim) => {
    let sum = 0;
    sim.host('a', (host) => host.handle((amount) => (sum += Number(amount))));
    let errors = 0;
    const send = (amount: number, { host }): Promise<number> =>
      host.request('a', amount).catch(() => {
        sim.sometimes('an error', ++errors > 0);
        throw new Error('no response');
      });
    return { nodes: ['a'], add: send, read: (client) => send(0, client) };
  });
  let reached = 0;
  expect(await checkSeeds(scenario, { seeds: 5 }, {}, { onRun: (run) => (reached += run.sometimes['an error'] ?? 0) })).toBeUndefined();
  expect(reached).toBeGreaterThan(0);
});
