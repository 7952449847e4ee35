import { expect, test } from 'vitest';
import { Journal } from './journal.js';
import { useSavedAnswers } from './saved-answers.js';

const SECRET = 'sk_live_0123456789abcdef';
const EXCHANGES = [
  ['["begin"]', 'null'],
  [`["insert","${SECRET}"]`, '"ok"'],
  ['["select"]', `"${SECRET}"`],
];

function saved() {
  const journal = new Journal();
  for (const [question, answer] of EXCHANGES) journal.add(question, answer);
  useSavedAnswers(journal.sealed());
  return journal.sealed();
}

test('the same questions get the saved answers, which are then saved again', () => {
  const before = saved();
  const journal = new Journal();
  expect(EXCHANGES.map(([question]) => journal.recall(question))).toEqual(EXCHANGES.map(([, answer]) => answer));
  expect(journal.sealed()).toEqual(before);
});

test('an answer serves only after the same earlier questions, so nobody reads a secret without knowing it', () => {
  saved();
  const journal = new Journal();
  expect(['["begin"]', '["insert","guess"]', '["select"]'].map((question) => journal.recall(question))).toEqual([
    'null',
    undefined,
    undefined,
  ]);
});

test('a damaged answer is missing', () => {
  const [id] = Object.keys(saved());
  useSavedAnswers({ [id]: 'AAAA' });
  expect(new Journal().recall('["begin"]')).toBeUndefined();
});
