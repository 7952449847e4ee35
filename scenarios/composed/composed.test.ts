import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { agentOptions } from '../../src/kelpie/agents/agent-options.js';
import { DEFAULT_CONFIG } from '../../src/kelpie/settings/config.js';
import { simulate } from '../../src/sim/simulate.js';
import { composed } from './composed.js';
import { pairGoals } from './pairs.js';
import { workIn } from './plan.js';
import { TROUBLES } from './troubles/index.js';
import { WORKLOADS } from './workloads/index.js';

const cases = Array.from({ length: 200 }, (_, seed) => draw(seed, composed, { faults }));

test('200 seeds pick every workload with every trouble, in up to three rounds', () => {
  const picked = cases.flatMap(({ workload }) =>
    workIn(workload.operations).flatMap(([{ name }]) => workload.troubles.map((trouble) => `${name} met ${trouble}`)),
  );
  expect(new Set(picked)).toEqual(new Set(Object.keys(pairGoals(WORKLOADS, TROUBLES))));
  expect(new Set(cases.map(({ rounds = 1 }) => rounds))).toEqual(new Set([1, 2, 3]));
});

test('seeds differ in their crowds', () => {
  const sizes = cases.map(({ workload }) => workload.operations.length).toSorted((a, b) => a - b);
  expect(sizes[190]).toBeGreaterThan(5 * sizes[20]);
  expect(new Set(cases.map(({ workload }) => workload.clients - 1))).toEqual(new Set([3, 6, 10]));
});

test('nodes report settings of their own, none above that of the case', async () => {
  const run = cases.find(({ workload: { ownSettings } }) => ownSettings?.n1.leaseMicros === 0 && ownSettings.n2.leaseMicros === undefined);
  const knobs = { ...run.knobs, leaseMicros: 9_000_000 };
  const workload = { ...run.workload, operations: [] };
  const { trace } = await simulate({ ...run, knobs, workload, faults: [], rounds: 1 }, { scenario: composed, faults, record: true });
  const leaseOf = (name) => trace.find(({ node, body }) => node === name && body.settings?.leaseMicros).body.settings.leaseMicros;
  expect(['n1', 'n2'].map(leaseOf)).toEqual([5_000_000, 9_000_000]);
});

test('no two parts share a kind of operation', () => {
  const kinds = [...WORKLOADS.flatMap((part) => part.kinds), ...TROUBLES.map(({ name }) => name)];
  expect(new Set(kinds).size).toBe(kinds.length);
});

test('in a third of the seeds, the nodes report the settings of an unconfigured node', async () => {
  const shipped = cases.filter(({ workload }) => workload.isShipped);
  expect(Math.abs(shipped.length / cases.length - 1 / 3)).toBeLessThan(0.08);
  const { trace } = await simulate({ ...shipped[0], faults: [], rounds: 1 }, { scenario: composed, faults, record: true });
  const reports = trace.filter(({ node, body }) => node === 'n1' && body.type === 'node.settings');
  const reported = Object.assign({}, ...reports.map(({ body }) => body.settings));
  const numbers = (prefix, settings) =>
    Object.entries(settings).flatMap(([name, value]) => (typeof value === 'number' ? [[prefix + name, value]] : []));
  expect(reported).toMatchObject(Object.fromEntries([...numbers('', DEFAULT_CONFIG), ...numbers('agents.', agentOptions())]));
});

test('a workload meets a trouble only within one chaos phase', () => {
  const chaos = { type: 'phase', phase: 'chaos' };
  const work = { type: 'workload.begin', workload: 'bank' };
  const trouble = { type: 'trouble.begin', trouble: 'outages' };
  const meets = (...bodies) => {
    const reaches = pairGoals(WORKLOADS, TROUBLES)['bank met outages'].watch();
    return bodies.some((body) => reaches({ body }));
  };
  expect(meets(chaos, trouble, work)).toBe(true);
  expect(meets(chaos, trouble, chaos, work)).toBe(false);
  expect(meets(chaos, { ...trouble, trouble: 'restarts' }, work)).toBe(false);
});
