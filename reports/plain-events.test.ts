import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import { SENTENCES } from '../src/kelpie/events/kelpie-events.js';
import { SIMULATION_SENTENCES } from '../src/simulation-api/simulation-events.js';
import type { TraceEvent } from '../src/core/trace.js';
import { plainWords } from './plain-events.js';

const FILES = [
  'core/trace',
  ...['kelpie', 'agent', 'client', 'reminder', 'cluster', 'audit'].map((name) => `kelpie/events/${name}-events`),
  'simulation-api/simulation-events',
];

/** The names behind every `readonly type:` of a file, also where several share their fields. */
const typesIn = (file: string): readonly string[] => {
  const text = readFileSync(new URL(`../src/${file}.ts`, import.meta.url), 'utf8');
  return [...text.matchAll(/readonly type: ((?:'[\w.-]+'(?: \| )?)+)/g)].flatMap(([, names = '']) =>
    names.replaceAll("'", '').split(' | '),
  );
};

describe.each(FILES)('src/%s.ts', (file) => {
  test('has a sentence for each type of event', () => {
    const types = typesIn(file);
    expect(types.length).toBeGreaterThan(2);
    const sentences = { ...SENTENCES, ...SIMULATION_SENTENCES };
    expect(types.filter((type) => !Object.hasOwn(sentences, type))).toEqual([]);
  });
});

test('every event of a run reads as a sentence', { tags: 'slow' }, async () => {
  const [scenario] = catalogue.scenarios.filter(({ id }) => id === 'kelpie-cluster');
  if (scenario === undefined) throw new Error('the default scenario is missing');
  const simulated = await simulateCase(draw(3, scenario, catalogue), catalogue, { record: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  // These quote the code of a generated actor and its values.
  const sentences = simulated.trace.filter(({ body }) => body.type !== 'program.step' && body.type !== 'program.receive');
  for (const event of sentences) expect(plainWords(event)).not.toMatch(/undefined|NaN|\[object|=|^$/);
});

test('a scenario brings the sentences of its own types', { tags: 'slow' }, async () => {
  const [plain] = catalogue.scenarios.filter(({ id }) => id === 'wal-recovery');
  if (plain === undefined) throw new Error('the scenario is missing');
  const scenario = { ...plain, sentences: { 'op.ok': ({ op }: Readonly<Record<string, unknown>>) => `has done ${String(op)}` } };
  const own = { ...catalogue, scenarios: [scenario] };
  const simulated = await simulateCase(draw(5, scenario, catalogue), own, { record: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  const done = simulated.trace.find(({ body }) => body.type === 'op.ok');
  expect(done === undefined ? '' : plainWords(done)).toMatch(/^has done c\d-\d/);
});

const event = (body: object, more: Partial<TraceEvent> = {}): TraceEvent => ({
  index: 0,
  at: 0,
  node: 'n1',
  incarnation: 1,
  life: 1,
  cause: -1,
  body: body as TraceEvent['body'],
  ...more,
});

test('a scenario has its own words, and an event without any is shown as it was emitted', () => {
  expect(plainWords(event({ type: 'job.done', id: 3 }, { words: 'finishes job 3' }))).toBe('finishes job 3');
  expect(plainWords(event({ type: 'job.done', id: 3 }))).toBe('job.done id=3');
  expect(plainWords(event({ type: 'commit.start', of: 'another program' }))).toBe('commit.start of="another program"');
  expect(plainWords(event({ type: 'log' }, { text: 'a\nb' }))).toBe('prints a');
});
