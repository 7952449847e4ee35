import { expect, test } from 'vitest';
import { callFacts } from './stores.js';

test('fetching an access token does not count as a call, and other calls with that word do', () => {
  const counts = (path: string) => callFacts([['bank', { method: 'POST', path, headers: new Map(), body: '' }]]).length === 1;
  expect(['/oauth2/token', '/v2/token?scope=a', '/oauth/access_token', '/oauth/'].filter(counts)).toEqual([]);
  expect(['/token/transfer', '/tokens', '/oauth/clients', '/pay'].every(counts)).toBe(true);
});
