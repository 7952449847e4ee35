import { expect, test } from 'vitest';
import { draw, simulate } from '../../../runner/entries/library.js';
import { workload } from './workload.js';

/** A set whose server has a flaw after each restart. */
const restartingSet = (flaw, options = { asGoodAsBefore: true }) =>
  workload('w', { guarantee: 'set', faults: ['crash/kill'], operations: 10, ...options }, (sim) => {
    const members = [];
    let starts = 0;
    sim.host('server', (host) => {
      const has = (name) => starts > 1 && flaw === name;
      const startMs = sim.now();
      let requests = 0;
      let pool = Promise.resolve();
      starts++;
      host.handle(async (value) => {
        if (has('errors') && ++requests % 2 === 0) throw new Error('a dead connection');
        if (has('slow') || (has('cold') && sim.now() < startMs + 20_000)) await host.sleep(300);
        await (has('one connection') ? (pool = pool.then(() => host.sleep(100))) : host.sleep(100));
        if (value !== 0) members.push(value);
        return members;
      });
    });
    return {
      nodes: ['server'],
      add: (value, { host, node }) => host.request(node, value),
      read: ({ host, node }) => host.request(node, 0),
    };
  });

async function outcomeOf(scenario) {
  await scenario.prepare();
  for (let seed = 0; seed < 4; seed++) {
    const { run } = await simulate(draw(seed, scenario), { scenario });
    if (run.verdict !== 'pass') return `${run.violations[0]?.invariant}: ${run.violations[0]?.seen ?? run.reason}`;
  }
  return 'pass';
}

test.each([
  ['none', /^pass$/],
  ['cold', /^pass$/],
  ['slow', /^as-good-as-before: an operation: baseline 1\d\d ms, 100 % succeed; 4\d\d ms, 100 % succeed after healing$/],
  ['one connection', /^as-good-as-before: .* 2\d\d ms, 100 % succeed after healing$/],
  ['errors', /^as-good-as-before: .* 50 % succeed after healing$/],
])('with the flaw %j after a restart, asGoodAsBefore gives %s', async (flaw, expected) => {
  expect(await outcomeOf(restartingSet(flaw))).toMatch(expected);
});

test('without the option, a slow server passes', async () => {
  expect(await outcomeOf(restartingSet('slow', {}))).toBe('pass');
});

test.each([
  [2, /^pass$/],
  [100, /^as-good-as-before: 'read': baseline 2(?:\.0)? ms; 100 ms after healing$/],
])('reads that take %i ms instead of 2 are compared apart from slow writes', async (readMs, expected) => {
  const scenario = workload('w', { guarantee: 'counter', faults: ['crash/kill'], operations: 10, asGoodAsBefore: true }, (sim) => {
    let [count, starts] = [0, 0];
    sim.host('a', (host) => (starts++, host.handle(() => null)));
    return {
      nodes: ['a'],
      add: (amount, { host }) => host.sleep(200).then(() => void (count += amount)),
      read: ({ host }) => host.sleep(starts > 1 ? readMs : 2).then(() => count),
    };
  });
  expect(await outcomeOf(scenario)).toMatch(expected);
});
