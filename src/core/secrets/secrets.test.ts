import fc from 'fast-check';
import { expect, test } from 'vitest';
import { noteVariable, withoutReferences, withReferences } from './references.js';
import { credentialsIn } from './named-values.js';
import { privateCredentialsIn } from './private-values.js';
import { SecretFinder } from './secret-finder.js';

const KEY = 'madeUpKeyForThisTest';

test.each([
  ...['PAYMENT_API_KEY', 'STRIPE_KEY', 'PGPASSWORD', 'MYSQL_PWD', 'SECRET_KEY_BASE', 'x-auth', 'clientSecret'].map((name) => [name, KEY]),
  ['authorization', `Bearer ${KEY}`],
  ['authorization', `Basic ${btoa(`ann:${KEY}`)}`],
  ['cookie', `theme=dark; shop=${KEY}`],
  ['DATABASE_URL', `postgres://app:${KEY.replace('U', '%55')}@db/shop`],
  ['DATABASE', `Host=db;Password=${KEY};Port=1`],
  ['SENTRY_DSN', `https://${KEY}@errors.example.com/1`],
  ['CHAT_WEBHOOK_URL', `https://chat.example.com/services/${KEY}`],
  ['SETTINGS', `{"mail":{"apiKey":"${KEY}"}}`],
  ['', `/send?to=1&api_key=${KEY}`],
  ['', `--token=${KEY}`],
])('%s=%s has a credential', (name, value) => expect(credentialsIn(name, value)).toContain(KEY));

test.each([
  ['POSTGRES_PASSWORD', 'postgres'],
  ['PWD', '/Projects/shop'],
  ['GIT_AUTHOR_EMAIL', 'ann@example.com'],
  ['SSH_AUTH_SOCK', '/run/agent.1'],
  ['TOKEN_URL', 'https://login.example.com/token'],
  ['TOKEN_LIFETIME', '86400000'],
  ['idempotency-key', KEY],
  ['DATABASE_URL', 'postgres://postgres@db/shop'],
])('%s=%s has none', (name, value) => expect(credentialsIn(name, value)).toEqual([]));

function maskedBy(secret: string, text: string): string {
  const finder = new SecretFinder();
  finder.add(secret);
  return finder.replace(text, () => '***');
}

test('a secret is found in every encoding', () => {
  const inJson = (text: string) => JSON.stringify(text).slice(1, -1);
  const asBytes = (encoding: BufferEncoding) => (text: string) => Buffer.from(text).toString(encoding);
  const encodings = [String, encodeURIComponent, inJson, (text: string) => inJson(inJson(text)), asBytes('base64'), asBytes('hex')];
  fc.assert(
    fc.property(fc.string({ minLength: 12, unit: fc.constantFrom(...'aZ9"\\/+ &ü?') }), fc.nat(2), (secret, offset) => {
      for (const encode of encodings) expect(maskedBy(secret, `<${encode(secret)}>`)).toBe('<***>');
      expect(maskedBy(secret, asBytes('base64url')(`${':'.repeat(offset)}${secret}:`))).toMatch(/^.{0,3}\*\*\*.{0,3}$/);
    }),
  );
});

test.each([
  ['the password of a URL', `it's%40%22$&%5C%C3%BC%3C9`],
  ['a query', `it%27s@%22$&\\%C3%BC%3C9`],
  ['escapes in lower case', `it's%40%22%24%26%5c%c3%bc%3c9`],
  ['a statement of MySQL', String.raw`it\'s@\"$&\\ü<9`],
  ['HTML', 'it&#39;s@&quot;$&amp;\\ü&lt;9'],
  ['a shell', `it'\\''s@"$&\\ü<9`],
  ['hexadecimal in upper case', '69742773402224265CC3BC3C39'],
])('a secret is found as in %s', (_where, text) => expect(maskedBy(`it's@"$&\\ü<9`, `<${text}>`)).toBe('<***>'));

test.each([
  [KEY, 'id=madeU... and "madeUpKeyFo"', 'id=***... and "***"'],
  [KEY, 'madeUpKeyForAnother', 'madeUpKeyForAnother'],
  ['order-service-secret', 'order-service fails', 'order-service fails'],
  [`BEGIN\n${KEY}\nEND`, `prints ${KEY}`, 'prints ***'],
])('parts of %j in %j', (secret, text, expected) => expect(maskedBy(secret, text)).toBe(expected));

test('a case refers to the variable, and names it where it is missing', () => {
  const caseWith = (token: string) => ({ faults: [], workload: { operations: [{ path: `/bot/${token}` }] } }) as never;
  noteVariable('BOT_TOKEN', KEY);
  expect(withReferences(caseWith(KEY))).toEqual(caseWith('***{BOT_TOKEN}'));
  expect(withoutReferences(caseWith('***{BOT_TOKEN}'), 'a.json')).toEqual(caseWith(KEY));
  expect(() => withoutReferences(caseWith('***{OTHER_TOKEN}'), 'a.json')).toThrow(/a\.json needs .* OTHER_TOKEN/);
});

const HEADER = 'eyJhbGciOiJIUzI1NiJ9';
const KNOWN_JWT = `${HEADER}.eyJpZCI6MX0.c2lnbmF0dXJlMQ`;

test.each([
  [`{"token":"${HEADER}.eyJpZCI6Mn0.b3RoZXI-c2ln"}`, '{"token":"***"}'],
  [`Bearer ${HEADER}.eyJpZCI6Mn0.b3Ro... was sent`, 'Bearer ***... was sent'],
  [`${HEADER}..aXY.Y2lwaGVy.dGFn.`, '***.'],
  [`/files/${KNOWN_JWT}.json`, '/files/***.json'],
])('a JWT that begins like a known one is masked whole: %s', (text, expected) => expect(maskedBy(KNOWN_JWT, text)).toBe(expected));

test.each([
  ['DB_PASSWORD', 'abc123', ['abc123']],
  ['DATABASE_URL', 'postgres://app:sunshine@db/shop', ['sunshine']],
  ['RPC_URL', 'https://rpc.example/v3/9aa3d95b3bc440fa88ea12eaa4456161', ['9aa3d95b3bc440fa88ea12eaa4456161']],
  ['POSTGRES_PASSWORD', 'postgres', []],
  ['PWD', '/home', []],
  ['USE_TOKEN', 'true', []],
  ['CALLBACK', 'https://shop.example/oauth2callback/getUserProfile/2024-01-15', []],
  ['COMMIT_URL', 'https://git.example/shop/commit/9aa3d95b3bc440fa88ea12eaa4456161', []],
])('the real variable %s=%s has the credentials %j', (name, value, expected) =>
  expect(privateCredentialsIn(name, value)).toEqual(expected),
);

test('a short secret is masked only where it stands alone', () => {
  const finder = new SecretFinder();
  for (const secret of ['4711', 'p@ss']) finder.add(secret);
  const text = String.raw`4711, 0.4711 s, 47110, "a\n4711", user:p%40ss@db, p@ssive`;
  expect(finder.replace(text, () => '***')).toBe(String.raw`***, 0.4711 s, 47110, "a\n***", user:***@db, p@ssive`);
});
