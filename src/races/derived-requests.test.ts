import { expect, test } from 'vitest';
import { derivedName, describedName, nameForItem, requestNamed, shortName } from './derived-requests.js';

const REQUESTS = { join: ['PUT', '/teams/t1/members/m2?notify=1', { role: 'admin', note: 'new' }] };
const sent = (name: string) => requestNamed(name, (described) => REQUESTS[described])?.slice(1, 3);

test.each([
  [nameForItem('join', 'a2'), '/teams/t1/members/a2?notify=1', { role: 'admin', note: 'new' }],
  [derivedName('join', { note: 'a/b' }, true), '/teams/t1/members/m2?notify=1', { role: 'admin', note: 'a/b' }],
  [derivedName('join', { note: 'changed' }, false), '/teams/t1/members/m2?notify=1', { note: 'changed' }],
])('the name %s is all that its request needs', (name, path, body) => {
  expect(sent(name)).toEqual([path, body]);
  expect(describedName(name)).toBe('join');
});

test.each([
  ['join {"note":"changed"}', 'join {"note":"changed"}'],
  ['join + {"data":{"slug":"aecond","title":"Aecond"}}', 'join + {"data":{"slug":...}'],
  ['a request of the description with a long name', 'a request of the description with a long name'],
])('a column shows %s as %s', (name, shown) => {
  expect(shortName(name)).toBe(shown);
});
