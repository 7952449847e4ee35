import { expect, test } from 'vitest';
import { variablesIn } from './env-files.js';

test.each(['\n', '\r\n', '\r'])('reads every variable of a file whose lines end in %j', (end) => {
  const content = Buffer.from(['# keys', 'API_KEY=first', 'TOKEN="second"', ''].join(end));
  expect(Object.fromEntries(variablesIn(content))).toEqual({ API_KEY: 'first', TOKEN: 'second' });
});
