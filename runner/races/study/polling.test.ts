import { expect, test } from 'vitest';
import type { Message } from '../../../src/races/observation.js';
import { restlessIn } from '../../../src/races/tolerances/random-values.js';
import { backgroundOf } from './polling.js';

const DURATION_MS = 64_000;
const every = (periodMs: number): readonly number[] =>
  Array.from({ length: Math.floor(DURATION_MS / periodMs) }, (_, nth) => (nth + 1) * periodMs);
const sent = (signature: string, times: readonly number[]): readonly Message[] =>
  times.map((atMs) => ({
    protocol: 'redis',
    peer: 'redis',
    text: signature,
    signature,
    keys: [],
    isWrite: true,
    isStep: true,
    occurrence: 1,
    atMs,
  }));

function habitsOf({
  messages = [],
  ofOtherHosts = [],
  file,
}: {
  messages?: readonly Message[];
  ofOtherHosts?: readonly Message[];
  file?: string;
}) {
  const options = { ignore: [], instances: 2, settleMs: undefined, hasSetup: false } as const;
  const steps = file === undefined ? [] : every(5_000).map((atMs) => ({ kind: 'disk', object: file, atMs }) as const);
  return backgroundOf(
    { messages, ofOtherHosts, durationMs: DURATION_MS, options, states: [[['file /app/server.log', '', { isAppendOnly: true }]]] },
    steps,
  );
}

test('trials wait for polling that sends its message several times in a round', () => {
  const times = every(10_000).flatMap((atMs) => [atMs, atMs + 1, atMs + 2]);
  expect(habitsOf({ messages: sent('lpop queue:#', times) }).settleMs).toBeGreaterThan(10_000);
});

test('a job that sends one message many times in its only run prolongs no wait', () => {
  const times = Array.from({ length: 9 }, (_, nth) => 2_300 + nth);
  expect(habitsOf({ messages: sent('get settings', times) })).toEqual({ background: ['get settings'], settleMs: 1_500 });
});

test('trials wait for a file that is written periodically, unless it is a log', () => {
  expect(habitsOf({ file: 'app/data.json' }).settleMs).toBeGreaterThan(5_000);
  expect(habitsOf({ file: 'app/server.log' }).settleMs).toBe(1_500);
});

test('trials wait for a worker that polls on another host', () => {
  const { background, settleMs } = habitsOf({ ofOtherHosts: sent('worker: lpop jobs', every(5_000)) });
  expect(background).toEqual(['worker: lpop jobs']);
  expect(settleMs).toBeGreaterThan(5_000);
});

test('a worker that polls often prolongs no wait', () => {
  expect(habitsOf({ ofOtherHosts: sent('worker: lpop jobs', every(700)) })).toEqual({ background: ['worker: lpop jobs'], settleMs: 1_500 });
});

test('a key that slow polling creates and keeps changing is skipped, unlike one that then stays', () => {
  const state = (ticks: number) => [
    ['redis ticks', { value: ticks }, { name: ['ticks'] }] as const,
    ['redis ready', { value: 1 }] as const,
  ];
  expect(restlessIn({ states: [[], state(1), state(2)], messages: [], ofOtherHosts: [] }).ignored).toEqual(['redis ticks']);
});
