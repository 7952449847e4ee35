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

test('200 seeds pick every workload with every trouble, in two or three rounds', () => {
  const picked = cases.flatMap(({ workload }) =>
    workIn(workload.operations).flatMap(([{ name }]) => workload.troubles.map((trouble) => `${name} met ${trouble}`)),
  );
  expect(new Set(picked)).toEqual(new Set(Object.keys(pairGoals(WORKLOADS, TROUBLES))));
  expect(new Set(cases.map(({ rounds }) => rounds))).toEqual(new Set([2, 3]));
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
