import { expect, test } from 'vitest';
import { masked } from './credentials.js';

test.each([
  ['postgres://app:s3cret@db/bank', 'postgres://app:***@db/bank'],
  ['GET /a?access_token=abc.def&page=2', 'GET /a?access_token=***&page=2'],
  ['GET /a?X-Amz-Signature=ff00&key=k1', 'GET /a?X-Amz-Signature=***&key=***'],
  ['{"user":"ann","password":"x y"}', '{"user":"ann","password":"***"}'],
  ['"POST /in {\\"apiKey\\":\\"abc\\"}"', '"POST /in {\\"apiKey\\":\\"***\\"}"'],
  ['{"password":"123456"} GET /in?password=1234', '{"password":"***"} GET /in?password=***'],
  ['{"password":"a\\"b","user":"ann"}', '{"password":"***","user":"ann"}'],
  ['{"password":1234,"token":123456789,"secrets":["a","b"],"n":1}', '{"password":***,"token":***,"secrets":***,"n":1}'],
  ['request body={user={password=x age=3}}', 'request body={user={password=*** age=3}}'],
  ['request body={password="x y" secret="a b"}', 'request body={password="***" secret="***"}'],
  ['postgres://app:p@ss@db/bank', 'postgres://app:***@db/bank'],
  ['{"url":"redis://:pw@db","to":"ann@x"}', '{"url":"redis://:***@db","to":"ann@x"}'],
  ['POST /in?user[password]=abc user%5Bpassword%5D=abc', 'POST /in?user[password]=*** user%5Bpassword%5D=***'],
  ['https://app/#access_token=abc&state=1', 'https://app/#access_token=***&state=1'],
  ['{"password" : "abc","db.password":"abc"}', '{"password" : "***","db.password":"***"}'],
  [JSON.stringify('{"password":\n  "abc"}'), JSON.stringify('{"password":\n  "***"}')],
  ['{"token":"12|abc"}', '{"token":"***"}'],
  ['postgres://app:s3cr... from http://db:54...', 'postgres://app:***... from http://db:54...'],
  ["starts with { apiKey: 'a b', port: 1 }", "starts with { apiKey: '***', port: 1 }"],
  ['sent Bearer eyJhbGciOi.x', 'sent Bearer ***'],
  ['runs a command of app: auth ann s3cret', 'runs a command of app: auth ***'],
])('%s is masked', (text, expected) => expect(masked(text)).toBe(expected));

test.each([
  'http://db:5432/a@b',
  'PUT /lock?token=17',
  '{"token":17}',
  '{"fencingToken":"a7"}',
  'prints auth failed',
  'set key value',
  'auth failed',
  'redis://user:password@host',
  'Basic transfers',
  '{"token":"*** -> 200',
])('%s stays', (text) => expect(masked(text)).toBe(text));

test.each([(text) => text, (text) => text.replace(/\s+/g, ' '), JSON.stringify])('the fields of a multipart form: %#', (written) => {
  const part = (name, value) => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`;
  const form = (password) => written(`${part('user', 'ann')}${part('password', password)}${part('token', '')}--b--`);
  expect(masked(form('open sesame'))).toBe(form('***'));
});
