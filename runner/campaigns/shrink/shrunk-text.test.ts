import { expect, test } from 'vitest';
import { workload } from '../../../src/simulation-api/workloads/workload.js';
import { draw } from '../../cases/draw.js';
import { partsOf } from './case-parts.js';
import { shrunkText } from './shrunk-text.js';

test('a shrunk workload names its operations without the numbers that were drawn for them', async () => {
  const scenario = workload('kv', { guarantee: 'register', faults: 'none', operations: 2 }, (sim) => {
    sim.host('a', (host) => host.handle(() => null));
    return { nodes: ['a'], read: async () => null, write: async () => undefined };
  });
  await scenario.prepare?.();
  const drawn = draw(0, scenario, { faults: [] });
  const operations = ['cas', 'node-restarts', 'read'].map((kind) => ({ client: 1, atMicros: 0, kind, node: 1_327, key: 199, size: 0 }));
  const run = { ...drawn, workload: { ...drawn.workload, operations } };
  const parts = partsOf(run, scenario).filter(({ kind }) => kind === 'operation');
  const rows = parts.map((part) => ({ ...part, verdict: { verdict: 'pass' }, failsAlike: false, failing: 0 }));
  const text = shrunkText(
    { from: { faults: 2, buggifyPoints: 1 }, to: { faults: 1, buggifyPoints: 0 }, fromSeed: 0, case: run, runs: 1 },
    rows,
  );
  expect(text).toMatch(/operation 1 of client-1, due at .*\n {2}a planned restart, due at .*\n {2}operation 2 of client-1, due at /);
  expect(text).toContain('2 -> 1 (one fault may strike several times)');
  expect(text).not.toMatch(/\bcas\b|1327|buggify/);
  expect(parts[0]?.what).toBe('c1 at 0.000000 s: cas node=1327 key=199 size=0');
});
