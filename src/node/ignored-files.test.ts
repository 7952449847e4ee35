// @own-process it adds to the known secrets
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { addSecret, withoutSecrets } from '../core/secrets/known-secrets.js';
import { readPrivateValuesBy, withoutReferences, withReferences } from '../core/secrets/references.js';
import { noteIgnoredFiles, privateValuesIn } from './ignored-files.js';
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
  ['local.json', JSON.stringify({ db: { password: 'hunter2', pin: 4711, user: 'ann1', passwordMinLength: 1024 } }), ['hunter2', '4711']],
  ['local.yaml', 'db:\n  password: swordfish # why\n  other: { pass: "p@s s" }\nadmin_password: postgres\n', ['swordfish', 'p@s s']],
  ['local.ini', 'url = redis://:s3cr3t@cache\nrpc = https://rpc.example/v2/a1B2c3D4e5/orders-v2\n', ['s3cr3t', 'a1B2c3D4e5']],
  ['local.xml', '<db>\n<password>hunter2</password>\n</db>', ['hunter2']],
  ['local.js', `export default { password: 'hunter2', token: process.env.TOKEN ?? make() };`, ['hunter2']],
  ['dist/db_password', 'hunter2\n', ['hunter2']],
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

test('files that no run has read give their credentials, and not the sentences of tools', () => {
  const root = projectWith({
    '.git/HEAD': '',
    '.gitignore': 'local.*\nout/\n',
    'local.json': JSON.stringify({ password: 'above-1' }),
    'app/package.json': '{}',
    'app/config/local.json': JSON.stringify({ name: 'without-any-spaces', title: 'a sentence of a test' }),
    'app/out/keys/stripe.json': JSON.stringify({ secret: 'below-2', name: 'the-name-of-a-chunk' }),
    'app/out/storm.json': JSON.stringify({ signature: 'own-sign-4' }),
    'app/tracked.json': JSON.stringify({ password: 'public-3' }),
  });
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(join(root, 'app'));
  noteIgnoredFiles((path) => !path.endsWith('storm.json'));
  cwd.mockRestore();
  expect(withoutSecrets('above-1, below-2, without-any-spaces; public-3, own-sign-4, a sentence of a test, the-name-of-a-chunk')).toBe(
    '***, ***, ***; public-3, own-sign-4, a sentence of a test, the-name-of-a-chunk',
  );
});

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
