import { expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import { Happenings } from './happenings.js';

function printed(lines: readonly string[], more: Partial<TraceEvent> = {}) {
  const trace = lines.map((text, index) => ({
    index,
    at: 1,
    node: 'app',
    incarnation: 1,
    life: 1,
    cause: -1,
    body: { type: 'log' },
    text,
    ...more,
  }));
  return new Happenings(trace).all.map(({ output }) => output);
}

test('the lines of an object are one message', () => {
  expect(printed(['state {', '  open: 2', '}', 'next']).map((output) => output?.words)).toEqual([
    'prints state { open: 2 }',
    'prints next',
  ]);
});

test('a line without letters or digits is left out', () => {
  expect(printed(['}'])).toEqual([]);
  expect(printed(['-----', 'ready'])).toHaveLength(1);
});

test('an error keeps its fields and the frames of the program', () => {
  const error = [
    'TypeError: no lease',
    '    at renew (/app/lease.js:4:9)',
    '    at run (node:internal/timers:5:1) {',
    "  code: 'LOST',",
    '  hint: undefined',
    '}',
  ];
  expect(printed([error.join('\n')])).toEqual([
    { words: 'prints TypeError: no lease', isTrouble: true, rest: ['    at renew (/app/lease.js:4:9)', "  code: 'LOST',"] },
  ]);
});

test('whatever goes to standard error is a warning, with all of its lines', () => {
  const lines = ['the queue is full', 'dropping 3 jobs'];
  expect(printed(lines, { details: { stream: 'stderr' } })).toEqual([
    { words: 'prints the queue is full', isTrouble: true, rest: [lines[1]] },
  ]);
  expect(printed(lines).map((output) => output?.isTrouble)).toEqual([false, false]);
});
