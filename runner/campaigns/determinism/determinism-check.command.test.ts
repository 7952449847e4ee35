/** The determinism check finds programs that depend on the host. Tests the built modules, because the check forks them. */
// @module-tag slow
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { draw } from '../../cases/draw.js';
import { catalogue } from '../../fixtures/leaky-catalogue.js';
import { built } from '../../fixtures/built.js';
import type { Case } from '../../../src/core/run.js';
import type { DeterminismOutcome } from './determinism.js';

const { DeterminismCheck } = (await import(
  built('runner/campaigns/determinism/determinism-check.js')
)) as typeof import('./determinism-check.js');
const { runCase } = (await import(built('runner/runs/run-case.js'))) as typeof import('../../runs/run-case.js');

const catalogueUrl = new URL('../../fixtures/leaky-catalogue.js', import.meta.url);
const check = new DeterminismCheck({ catalogueUrl });
afterAll(() => check.end());

function caseOf(id: string, seed = 1): Case {
  const scenario = catalogue.scenarios.find((one) => one.id === id);
  if (scenario === undefined) throw new Error(`no scenario ${id}`);
  return draw(seed, scenario, { faults: [], chaosMicros: 100_000 });
}

async function checked(id: string): Promise<DeterminismOutcome> {
  const { run } = await runCase(caseOf(id), { catalogueUrl });
  expect(run.verdict).toBe('pass');
  return check.check(caseOf(id), run);
}

const reportOf = async (id: string): Promise<string> => {
  const outcome = await checked(id);
  if (outcome.kind === 'equal') expect.fail(`${id} was equal`);
  return outcome.report;
};

describe('a determinism check', () => {
  test('passes a deterministic program, also after other runs', async () => {
    await check.warmUp([caseOf('tight', 2), caseOf('tight', 3)]);
    expect(await checked('tight')).toMatchObject({ kind: 'equal', traceHash: expect.stringMatching(/^[0-9a-f]{16}$/) as string });
  });

  test('passes a run that ends at a violation, because the other process judges it too', { tags: 'full' }, async () => {
    const { run } = await runCase(caseOf('violates'), { catalogueUrl });
    expect(run.verdict).toBe('violation');
    expect(await check.check(caseOf('violates'), run)).toEqual({ kind: 'equal', traceHash: run.traceHash });
  });

  test('shows the event, both stacks, and the clock that was saved before the guard was active', async () => {
    const text = await reportOf('captured-clock');
    expect(text).toMatch(/The first event that differs is number \d+:\n {2}here {3}\{.*"type":"leak".*\}\n {2}there {2}\{.*"type":"leak"/);
    expect(text).toMatch(/Emitted here by:\n.*leaky-catalogue\.js/);
    expect(text).toMatch(/Emitted there by:\n.*leaky-catalogue\.js/);
    expect(text).toMatch(
      /Earlier calls that read time, randomness or locale from the host, the latest first:\nDate\.now\n.*leaky-catalogue\.js/,
    );
  });

  test('uses another time zone', { tags: 'full' }, async () => {
    expect(await reportOf('captured-zone')).toMatch(/the latest first:\nDate\.prototype\.getTimezoneOffset\n/);
  });

  test('finds state that one run leaves for the next', { tags: 'full' }, async () => {
    await check.warmUp([caseOf('kept-between-runs', 2)]);
    expect(await reportOf('kept-between-runs')).toMatch(/"type":"leak","value":1\}.*\n.*"type":"leak","value":[2-9]/);
  });

  test('reports a run that does not finish in the second process, and starts a new process for the next one', {
    tags: 'full',
  }, async () => {
    const impatient = new DeterminismCheck({ catalogueUrl, hangTimeoutMs: 300 });
    try {
      const { run } = await runCase(caseOf('dies-there'), { catalogueUrl });
      const outcome = await impatient.check(caseOf('dies-there'), run);
      expect(outcome).toMatchObject({ kind: 'differs', signature: 'nondeterminism: no end in the second process' });
      expect(outcome).toMatchObject({ report: expect.stringContaining('no progress for 3 s of wall time') as string });
      await impatient.warmUp([caseOf('dies-there')]);
      const tight = await runCase(caseOf('tight'), { catalogueUrl });
      expect(await impatient.check(caseOf('tight'), tight.run)).toMatchObject({ kind: 'equal' });
    } finally {
      impatient.end();
    }
  });
});

test('leaves no process behind when it is ended while checks wait for their turn', { tags: 'full' }, async () => {
  const children = () => process.getActiveResourcesInfo().filter((name) => name === 'ProcessWrap').length;
  check.end();
  await expect.poll(children, { timeout: 60_000 }).toBe(0);
  const controller = new AbortController();
  const own = new DeterminismCheck({ catalogueUrl, signal: controller.signal });
  const waiting = own.warmUp([caseOf(catalogue.scenarios[0]?.id ?? '')]);
  controller.abort(new Error('interrupted'));
  own.end();
  await expect(waiting).rejects.toThrow('interrupted');
  await expect.poll(children, { timeout: 60_000 }).toBe(0);
});

test('waits for a second run as long as it makes progress', { tags: 'full' }, async () => {
  const { run } = await runCase(caseOf('tight'), { catalogueUrl });
  const patient = new DeterminismCheck({ catalogueUrl, hangTimeoutMs: 60_000 });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { setTimeout: set } = globalThis;
  // Each wait uses up most of its bound of 600 s.
  const waits = vi.spyOn(globalThis, 'setTimeout').mockImplementation((callback, ms) => {
    queueMicrotask(() => vi.advanceTimersByTime(500_000));
    return set(callback, ms);
  });
  onTestFinished(() => {
    waits.mockRestore();
    vi.useRealTimers();
    patient.end();
  });
  expect(await patient.check(caseOf('tight'), run)).toMatchObject({ kind: 'equal' });
});
