/** The password is the name of the project, as in many Compose files. */
import { expect, test } from 'vitest';
import { exact, findFilesBy } from '../src/core/secrets/exact-text.js';
import { addSecret } from '../src/core/secrets/known-secrets.js';
import { mayStandFor, noteVariable, referencesTo, restored } from '../src/core/secrets/references.js';
import { masked, maskedData, referring, storedData } from './credentials.js';
import { toolCommand } from './shell-command.js';

noteVariable('TEA_PASSWORD', 'tea_house_1');
addSecret('madeUpSession');
findFilesBy((path) => ['tea_house_1', 'src/tea_house_1.js'].includes(path));

test.each([
  toolCommand('storm', '--out', 'tea_house_1'),
  `wrote ${exact('my cases/tea_house_1-take.json')}`,
  'at take (src/tea_house_1.js:12)',
  'It is in tea_house_1/server.js.',
])('%s stays exact, and the password beside it does not', (text) => {
  expect(masked(`${text} tea_house_1 postgres://app:tea_house_1@db`)).toBe(`${text} *** postgres://app:***@db`);
});

test('what only looks like a path is masked', () => expect(masked('GET /bot/tea_house_1.js')).toBe('GET /bot/***.js'));

test('stored data refers to a variable, and is shown with a plain mask where that is missing', () => {
  const data = { id: 'lost-update/tea_house_1', reached: ['tea_house_1 is open'] };
  expect(storedData(data)).toEqual({ ...data, id: 'lost-update/***{TEA_PASSWORD}' });
  expect(restored(storedData(data))).toEqual(data);
  expect(maskedData(restored({ id: 'lost-update/***{OTHER_PASSWORD}' }))).toEqual({ id: 'lost-update/***' });
  expect(['a/tea (1)', 'a/tea (2)'].map((id) => mayStandFor('a/***{OTHER_PASSWORD} (1)', id))).toEqual([true, false]);
});

test('stored JSON stays valid, and its values stay apart', () => {
  const line = { user: 'madeUpSession', token: 'a-1', sessionId: 'a-2', nextToken: 1_700_000_000_000, secrets: ['x-1', 'x-2'] };
  const stored = referring(JSON.stringify({ ...line, password: 1234 }));
  expect(stored).not.toMatch(/madeUp|[ax]-\d|:1234/);
  const known = referencesTo(['madeUpSession', 'a-1', 'a-2', 'x-1', 'x-2']);
  expect(restored(JSON.parse(stored), known)).toMatchObject(line);
});
