import { expect, test } from 'vitest';
import { groupTitle, MESSAGE_LENGTH_MAX } from './group-title.js';

const stored = (text: string): string => text.slice(0, MESSAGE_LENGTH_MAX);

test('a list that was cut ends with its last whole item', () => {
  const writes = 'client-1: write ["y",17], '.repeat(9);
  expect(groupTitle(stored(`linearizability: final-client: read ["y",null] = ["y",null] is impossible after ${writes}`))).toBe(
    'linearizability: final-client: read y -> null is impossible after client-1: write y 17, client-1: write y 17, client-1: write y 17 ...',
  );
});

test.each(['', ' at app.js:7', '; expected: none'])('other text ends with a whole word, and keeps the ending %j', (ending) => {
  expect(groupTitle(stored(`crash: ${'something '.repeat(20)}`) + ending)).toBe(`crash: ${'something '.repeat(15)}...${ending}`);
});

test('a message that was not cut stays, however long its place is', () => {
  const message = `crash: ${'word '.repeat(28)}end at src/a-long-name-of-a-file.js:12`;
  expect(groupTitle(message)).toBe(message);
});
