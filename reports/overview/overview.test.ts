/** The overview of a run, from events and descriptions that belong to no particular project. */
import { Chalk } from 'chalk';
import { describe, expect, it } from 'vitest';
import { type EventDescriptions, meaningOf } from '../../src/core/event-descriptions.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { Run } from '../../src/core/run.js';
import { simulationEvents } from '../../src/simulation-api/simulation-events.js';
import { workloadEvents } from '../../src/simulation-api/workloads/workload-events.js';
import { checksOf } from './checks.js';
import { HappeningsWatch, readTypesOf } from './happenings.js';
import type { Happenings } from './overview.js';
import { overviewLines } from './overview-text.js';
import { checksText } from './sentences.js';
import { hostsText, shortened, timelineOf } from './timeline.js';

const DESCRIPTIONS: EventDescriptions = {
  order: { operationStep: ({ id }) => ({ id: id as string, kind: 'order' }) },
  refused: { operationStep: ({ id }) => ({ id: id as string, outcome: 'failed' }) },
  look: { traits: ['begins-operation'] },
  seen: { traits: ['ends-operation'] },
  lock: { subject: ({ key }) => key as string, traits: ['gains-subject'] },
  unlock: { subject: ({ key }) => key as string, traits: ['loses-subject'] },
  load: { sentence: ({ rows }) => `loads ${rows as number} rows`, isRecovery: ({ rows }) => rows !== 0 },
};

const spec = (steps: number, left = {}) => ({ steps, states: 1, divergences: 0, instances: 1, left });

const RUN = {
  simMicros: 9_000_000,
  case: { faults: [{ id: 'crash/kill', label: 'kill#1', params: { nodes: ['a'], mode: 'hard' } }] },
  faults: [{ id: 'crash/kill', drawn: 2, fired: 1, idleEpisodes: ['kill#2'] }],
  violations: [],
  judgements: { 'stated-checks': 'holds', mutex: 'holds', fair: 'holds', late: 'unknown' },
  unexercised: ['stated-checks', 'fair'],
  statedChecks: { assert: 3, 'never ready': 0 },
  spec: { Audit: spec(0), Lock: spec(12, { 'a third client': 2 }) },
} as unknown as Run;

type Line = readonly [node: string, body: { readonly type: string; readonly [field: string]: unknown }];

/** One event every 100 ms. */
function happeningsOf(lines: readonly Line[]): Happenings {
  const [watch, isRead] = [new HappeningsWatch(), readTypesOf(DESCRIPTIONS)];
  for (const [index, [node, body]] of lines.entries()) {
    const event = { index, at: index * 100_000, node, incarnation: 1, life: 1, cause: -1, body };
    if (isRead(body.type)) watch.observe({ ...event, meaning: meaningOf(DESCRIPTIONS, body) });
  }
  return watch.happenings(RUN);
}

const boot = (node: string, reason = 'start'): Line => [node, { type: 'boot', reason }];
const fault = (id: string, label: string, action: string): Line => ['', { type: 'fault', fault: id, label, action }];
const textsOf = (lines: readonly Line[]): readonly string[] => timelineOf(happeningsOf(lines)).map(({ text }) => text);

describe('what happened', () => {
  it('counts operations by kind and outcome, including those without a result', () => {
    const types = ['order', 'order', 'look', 'refused', 'seen'];
    expect(happeningsOf(types.map((type) => ['c', { type, id: '1' }])).operations).toEqual({
      total: 3,
      kinds: { order: 2, look: 1 },
      outcomes: { failed: 1, completed: 1, open: 1 },
    });
  });

  it('tells a fault with its target, the death, and the recovery', () => {
    const lines: Line[] = [
      boot('a'),
      ['a', { type: 'load', rows: 0 }],
      fault('crash/kill', 'kill#1', 'begins'),
      fault('disk/full', 'full#1', 'begins'),
      ['a', { type: 'kill', reason: 'crash/kill' }],
      fault('crash/kill', 'kill#1', 'heals'),
      boot('a', 'restart'),
      ['a', { type: 'load', rows: 2 }],
      fault('crash/kill', 'kill#2', 'begins'),
    ];
    expect(textsOf(lines)).toEqual(['fault crash/kill on a for 300 ms', 'a is killed: crash/kill', 'a starts again; loads 2 rows']);
  });

  it('calls a gain a takeover only if another host has not given the subject up', () => {
    const [lock, unlock] = [
      { type: 'lock', key: 'k' },
      { type: 'unlock', key: 'k' },
    ];
    expect(
      textsOf([
        ['a', lock],
        ['a', unlock],
        ['b', lock],
        ['b', lock],
      ]),
    ).toEqual([]);
    expect(
      textsOf([
        ['a', lock],
        ['c', unlock],
        ['b', lock],
      ]),
    ).toEqual(['b takes over k from a']);
  });

  it('keeps a rare kind of line among many others, and counts what it cannot keep', () => {
    const kills = Array.from({ length: 1_500 }, (): Line => ['a', { type: 'kill', reason: 'test' }]);
    const happenings = happeningsOf([...kills, fault('crash/kill', 'kill#1', 'begins')]);
    expect(happenings.omitted).toBe(500);
    expect(shortened(timelineOf(happenings), 4).map(({ kind }) => kind)).toEqual(['death', 'death', 'death', 'fault']);
  });

  it.each([
    [{ type: 'request', to: 'api', request: 1, body: 'POST /orders/17/pay?x=1 {}' }, { kind: 'POST api/orders/*/pay' }],
    [{ type: 'request', to: 'api', request: 1, body: { get: 1 } }, { kind: 'to api' }],
    [{ type: 'answer', from: 'api', request: 1, body: '500 Internal Server Error' }, { outcome: 'failed' }],
    [{ type: 'answer', from: 'api', request: 1, body: '204' }, { outcome: 'succeeded' }],
    [{ type: 'answer', from: 'api', request: 1, body: 500 }, { outcome: 'completed' }],
  ])('reads the operation of a simulation in %j', (event, step) => {
    expect(meaningOf(simulationEvents, event)?.operationStep).toMatchObject(step);
  });

  it('joins consecutive hosts', () => {
    expect(hostsText(['n3', 'db', 'n1', 'n2', 'n5', 'c1', 'c2'])).toBe('n1 to n3, n5, db, c1, c2');
  });
});

describe('what was checked', () => {
  const invariants = [{ id: 'mutex', spec: 'Lock!Mutex' }, { id: 'fair', spec: 'Lock!Fair' }, { id: 'late' }] as Invariant[];
  const checks = checksOf(RUN, invariants, [{ module: 'Audit' }, { module: 'Lock', rank: 1 }] as Mapping[]);

  it('counts no invariant as holding that had nothing to check, and no spec without a step', () => {
    expect(checksText(checks)).toBe(
      '2 invariants hold, 2 had nothing to check, 1 could not be judged; 12 steps follow a small model of 1 TLA+ spec, 1 only in part',
    );
  });

  it('names the specs by their rank, with their invariants', () => {
    const lines = overviewLines({ system: 'a lock', ...happeningsOf([]), checks }, new Chalk({ level: 0 }), false);
    expect(lines.slice(-3)).toEqual([
      '  Lock     12 steps  Mutex; nothing to check: Fair; 2 instances checked only in part',
      '  Audit     0 steps',
      '  without a spec: sim.assert (3 times); nothing to check: never ready; not judged: late',
    ]);
  });

  it('says so if there was nothing', () => {
    expect(checksText({ specs: [], invariants: [] })).toMatch(/^no invariant or spec/);
  });
});

it('the requests of a workload are no operations, and keep their sentences', () => {
  const request = { type: 'request', to: 'a:3000', request: 1, body: 'GET /' };
  const meaning = meaningOf({ ...simulationEvents, ...workloadEvents }, request);
  expect(meaning).toEqual({ ...meaningOf(simulationEvents, request), operationStep: undefined });
});
