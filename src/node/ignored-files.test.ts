// @own-process it adds to the known secrets
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { addSecret } from '../core/secrets/known-secrets.js';
import { readPrivateValuesBy, withoutReferences, withReferences } from '../core/secrets/references.js';
import { privateValuesIn } from './ignored-files.js';
import { projectWith } from './loader/fixtures/projects.js';

const TOKEN = 'madeUp4f9a8c7e21d0b6aa55';
const PHRASE = 'correct horse battery staple';

test.each([
  ['local.json', JSON.stringify({ a: { b: [TOKEN, PHRASE, 'short'] }, connectionTimeoutMs: 1 }), [TOKEN, PHRASE]],
  ['local.env', `ALERTS=https://alerts.internal.example/services/T01/${TOKEN}?x=1\nDATA=/var/lib/some/long/path`, [TOKEN]],
  ['local.yaml', `# a long comment about the settings\nbot:\n  phrase: ${PHRASE} # why\n  list:\n    - "${TOKEN}"\n`, [PHRASE, TOKEN]],
  ['local.toml', `[bot]\nphrase = "${PHRASE}"\nurl = "postgres://database.internal:5432/shop"\n`, [PHRASE]],
  ['local.txt', `${PHRASE}\n`, [PHRASE]],
  ['local.pem', `-----BEGIN PRIVATE KEY-----\n${TOKEN}\n-----END PRIVATE KEY-----\n`, [TOKEN]],
  ['local.js', `export default { phrase: '${PHRASE}' };`, [PHRASE]],
  ['dist/app.js', `sendUtf8ToBase64Url2('${TOKEN}', 'createSubscriptionHandler'); throw new Error('the alert was not sent');`, [TOKEN]],
  ['dist/messages.js', `export const MESSAGE = 'the alert was not sent';`, []],
  ['dist/1.sql', 'create table orders (id int);\ncreate table customers (id int);', []],
  ['local.bin', `\0${TOKEN}`, []],
  ['api/private', TOKEN, [TOKEN]],
  ['excluded.json', `"${TOKEN}"`, [TOKEN]],
  ['local.public.json', `"${TOKEN}"`, []],
  ['api/local.json', `"${TOKEN}"`, []],
  ['settings.json', `"${TOKEN}"`, []],
  ['node_modules/a/local.json', `"${TOKEN}"`, []],
])('the private values of %s', (name, content, expected) => {
  const root = projectWith({
    '.git/info/exclude': 'excluded.json',
    '.gitignore': 'local.*\n!local.public.json\ndist/\n',
    'api/.gitignore': '/private\n!local.json',
    [name]: content,
  });
  expect(privateValuesIn(join(root, name))).toEqual(expected);
});

test.each(['/', '/no/such/file', '/tmp'])('%s has none', (path) => expect(privateValuesIn(path)).toEqual([]));

test('a case refers to a value by its file, and gets it back from there', () => {
  const value = 'inACase7f3b9d21c4e8';
  const run = { workload: {}, faults: [{ params: { step: `POST /bot${value}/send` } }] };
  addSecret(value, 'my config/local.json');
  const stored = withReferences(run);
  expect(stored.faults[0].params.step).toMatch(/^POST \/bot\*\*\*\{my%20config\/local\.json#\w{8}\}\/send$/);
  expect(() => withoutReferences(stored, 'the case')).toThrow("the case needs a value of 'my config/local.json'");
  readPrivateValuesBy((file) => (file === 'my config/local.json' ? ['another', value] : []));
  expect(withoutReferences(stored, 'the case')).toEqual(run);
});
