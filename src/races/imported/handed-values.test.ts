import { expect, test } from 'vitest';
import { needsIn, withHanded } from './handed-values.js';

const answer = (body, headers = {}) => ({ body, headers });

/** The last request of the session, after the service has given these new responses. */
function replayed(session, fresh) {
  const { links, earlier } = needsIn(session.map(([request, answer, id], at) => ({ id: id ?? at, request, answer }))).get(
    session.length - 1,
  );
  const named = links.map((link) => ({ ...link, from: String(link.from) }));
  return { earlier, request: withHanded(session.at(-1)[0], named, new Map(Object.entries(fresh))) };
}

test('short ids are told apart by their names, and a quantity stays', () => {
  const session = [
    [['POST', '/users'], answer({ id: 1 })],
    [['POST', '/carts'], answer({ id: 1 })],
    [['POST', '/carts/1/items?page=1', '{"userId":1,"quantity":1}']],
  ];
  const { request } = replayed(session, { 0: [answer({ id: 70 })], 1: [answer({ id: 80 })] });
  expect(request.slice(1, 3)).toEqual(['/carts/80/items?page=1', '{"userId":70,"quantity":1}']);
});

test('tokens and cookies are replaced, and other writes precede only the second attempt', () => {
  const login = (token, sid) => answer({ token }, { 'set-cookie': [`sid=${sid}; HttpOnly`] });
  const session = [
    [['POST', '/login'], login('old-token-1', 'old-session-1')],
    [['POST', '/notes'], answer({})],
    [['POST', '/pay', undefined, { authorization: 'Bearer old-token-1', cookie: 'a=b; sid=old-session-1' }]],
  ];
  const { earlier, request } = replayed(session, { 0: [login('new$&', 'fresh')] });
  expect(request[3]).toEqual({ authorization: 'Bearer new$&', cookie: 'a=b; sid=fresh' });
  expect(earlier).toEqual([[0], [0, 1]]);
});

test('two equal requests make two items', () => {
  const made = (id) => answer('', { location: `/accounts/${id}` });
  const session = [[['POST', '/accounts'], made(4)], [['POST', '/accounts'], made(5), 0], [['POST', '/accounts/4/transfer', '{"toId":5}']]];
  const { earlier, request } = replayed(session, { 0: [made(5), made(6)] });
  expect([earlier, request[1], request[2]]).toEqual([[[0, 0]], '/accounts/5/transfer', '{"toId":6}']);
});
