import { describe, expect, test } from 'vitest';
import type { TraceEvent } from '../../../src/core/trace.js';
import { firstDifference, judgeReplay } from './replay.js';
import { verdictOf } from '../../runs/case-verdict.js';
import { logOf } from '../../cases/case-file.js';
import { signatureOf } from '../../runs/signature.js';

const event = (index: number, type: string): TraceEvent => ({
  index,
  at: index * 10,
  node: 'n1',
  incarnation: 1,
  cause: -1,
  body: { type },
});

describe('the first difference between a run and its log', () => {
  const log = logOf([event(0, 'boot'), event(1, 'send'), event(2, 'claim.read')]);

  test('ignores packets and their numbers', () => {
    expect(log).toEqual(['0 n1 1 {"type":"boot"}', '20 n1 1 {"type":"claim.read"}']);
  });

  test('is the first line that differs or is missing', () => {
    expect(firstDifference(log, log)).toBeUndefined();
    expect(firstDifference(log, [log[0] ?? '', 'x', 'y'])).toEqual({ line: 2, before: log[1], now: 'x' });
    expect(firstDifference(log, log.slice(0, 1))).toEqual({ line: 2, before: log[1], now: null });
  });

  test('ignores events after the end of the log', () => {
    expect(firstDifference(log.slice(0, 1), log)).toBeUndefined();
  });
});

test('an error is the same after its line has moved, but not in another file', () => {
  const thrownAt = (place: string) =>
    ({ verdict: 'crash', violations: [], reason: `Error: boom\n    at work (/shop/${place}:7)`, traceHash: 'a', events: 1 }) as never;
  const saved = verdictOf(thrownAt('pay.js:2'));
  expect(['pay.js:3', 'ship.js:2'].map((place) => judgeReplay(saved, thrownAt(place)).outcome)).toEqual(['reproduced', 'changed']);
});

test('a credential leaves the signature, and a stored signature or log that has it still matches', () => {
  const crash = (password: string) =>
    ({ verdict: 'crash', violations: [], reason: `no redis://:${password}@cache`, traceHash: 'a' }) as never;
  expect([signatureOf(crash('madeUp')), signatureOf(crash('made1'))]).toEqual(Array(2).fill('crash: no redis://:#@cache'));
  const stored = { verdict: 'crash', invariant: null, signature: 'crash: no redis://:madeUp@cache', traceHash: 'a' } as const;
  expect(judgeReplay(stored, crash('madeUp')).outcome).toBe('reproduced');
  expect(firstDifference(['?token=***', '?token=madeUp'], ['?token=madeUp', '?token=madeUp'])).toBeUndefined();
});
