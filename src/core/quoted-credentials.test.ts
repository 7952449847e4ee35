import { expect, test } from 'vitest';
import { withoutQuotedCredentials } from './quoted-credentials.js';

test.each([
  ['no route to redis://:p@ss@cache:6379/0.', 'no route to redis://***@cache:6379/***.'],
  ["GET 'https://api.example/v1?appid=k1&q=Bern#top' failed", "GET 'https://api.example/***' failed"],
  ['Authorization: Bearer sk-0123456789 was refused', 'Authorization: Bearer *** was refused'],
  ['postgres://app:with/slash@db/shop', 'postgres://***@db/***'],
  ['POST https://hooks.example:8443/services/T01/q7Xv2L: 500', 'POST https://hooks.example:8443/***: 500'],
  ['(https://hooks.example?q7Xv2L)', '(https://hooks.example?***)'],
  ['bad {"user":"ann","password":"a\\"b"}, x-api-key: k1', 'bad {"user":"ann","password":"***"}, x-api-key: ***'],
  ['host=db password=hunter2 user=app', 'host=db password=*** user=app'],
])('%s is masked', (text, masked) => expect(withoutQuotedCredentials(text)).toBe(masked));

test.each([
  'see https://example.org:8443/.',
  'cannot find file:///app/actors.js',
  'password: too short',
  'mail ann@example.org? a=b',
  'Basic authentication needs a password',
])('%s stays', (text) => expect(withoutQuotedCredentials(text)).toBe(text));
