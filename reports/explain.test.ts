/** Real failures, explained. A reader who knows nothing of the system must understand these lines. */
import { expect, test } from 'vitest';
import { find } from '../runner/cases/catalogue.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import type { Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { explain } from './explain.js';
import { plainWords } from './plain-events.js';

async function failureOf(id: string, seed: number, bug: string): Promise<{ readonly run: Run; readonly trace: readonly TraceEvent[] }> {
  const drawn = draw(seed, find('scenario', catalogue.scenarios, id), { faults: catalogue.faults, bug });
  // These stories are about one crash.
  const faults = drawn.faults.filter((fault) => fault.id !== 'crash/during-recovery');
  const simulated = await simulateCase({ ...drawn, faults }, catalogue, { record: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  return simulated;
}

const textOf = (trace: readonly TraceEvent[], events: readonly number[]): readonly string[] =>
  events
    .map((index) => trace.find((event) => event.index === index))
    .flatMap((event) => (event ? `${event.node} ${plainWords(event)}` : []));

test('an entry that was confirmed before it was on the disk', async () => {
  const { run, trace } = await failureOf('wal-recovery', 5, 'wal-no-fsync');
  const { headline, events } = explain(run, trace);
  expect(headline).toBe('Violated: Every entry that the write-ahead log has acknowledged is found again after a crash.');
  expect(textOf(trace, events)).toEqual([
    "c3 requests 'put' on n1",
    "n1 confirms that entry 1 ('put') is in its log",
    'c3 gets the response: done',
    'n1 is killed: before write of wal/000000000001.wal',
    ' n1 loses unsynced data, or some of it: wal/000000000001.wal',
    'n1 starts again',
    'n1 syncs the directory wal',
    'n1 reads its log back: no entry',
  ]);
});

test('two nodes that take an actor at the same time, and nothing about other actors', { tags: 'slow' }, async () => {
  const { run, trace } = await failureOf('kelpie-cluster', 28, 'racy-claim');
  const { events, related } = explain(run, trace);
  const lines = textOf(trace, events);
  // Which of the two is first depends on the schedule.
  const steps = lines.filter((line) => line.includes('agents:g1'));
  const inPairs = [steps.slice(-4, -2).sort(), steps.slice(-2).sort()];
  expect(inPairs).toEqual([
    ['n1 looks up the owner of agents:g1: nobody', 'n2 looks up the owner of agents:g1: nobody'],
    ['n1 takes agents:g1 with token 2', 'n2 takes agents:g1 with token 2'],
  ]);
  expect(lines.filter((line) => line.includes(':') && !line.includes('agents:g1'))).toEqual([]);
  expect(events.length).toBeLessThanOrEqual(14);
  expect(related).toEqual(expect.arrayContaining([...events]));
});

test('a run without a trace has a headline only', () => {
  const run = { verdict: 'hang', reason: 'no progress for 10 s\nmore', violations: [], pending: [] } as unknown as Run;
  expect(explain(run, [])).toEqual({ headline: 'no progress for 10 s', events: [], related: [] });
});

test('a refusal has the text of the error that the runtime wrapped', async () => {
  const drawn = draw(1, find('scenario', catalogue.scenarios, 'actor-lifecycle'), { faults: catalogue.faults, profile: 'none' });
  const operations = [{ op: 'c1-0', client: 1, atMicros: 0, deadlineMicros: 4_000_000, kind: 'spoil', book: 'diary:d1', how: 'panic' }];
  const simulated = await simulateCase({ ...drawn, workload: { ...drawn.workload, operations } }, catalogue, { record: true });
  const lines = typeof simulated === 'string' ? [] : simulated.trace.map(plainWords);
  expect(lines).toContainEqual(expect.stringMatching(/^gets an error: actor-error \(.*diary:d1 did not expect c1-0\)$/));
});
