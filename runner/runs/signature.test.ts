import { expect, test } from 'vitest';
import { messageOf } from './signature.js';

const ofViolation = (seen, expected = 'it holds') =>
  messageOf({ verdict: 'violation', violations: [{ invariant: 'order', statement: 'it holds', expected, seen }] });

test('a long list ends with its last whole item', () => {
  expect(ofViolation('client-1: write y 17, '.repeat(9))).toBe(`order: ${'client-1: write y 17, '.repeat(5)}client-1: write y 17 ...`);
});

test('other long text ends with a whole word, and is followed by what was expected', () => {
  expect(ofViolation('something '.repeat(20), 'none')).toBe(`order: ${'something '.repeat(15)}...; expected: none`);
});

test('a message that just fits stays whole', () => {
  const seen = `${'word '.repeat(30)}end`;
  expect(ofViolation(seen)).toBe(`order: ${seen}`);
});
