import { expect, test } from 'vitest';
import type { Fact } from '../../facts.js';
import { messagesOf } from '../../fixtures/messages.js';
import { changesBetween } from '../../judge/changes.js';
import { Comparer } from '../../judge/comparer.js';
import type { SentTwice } from '../../profile.js';
import { auditsOf } from './harmless.js';

const comparer = new Comparer({ volatile: [], names: [], ignored: [] });
const roles: Fact = ['roles', { verbs: ['project.delete'] }];
const WRITES = ['update projects set deleted = true', 'insert into entries values (1)'];

test.each([
  ['notes a deletion', { action: 'project.delete' }, WRITES, '', ['entries']],
  ['notes something else', { action: 'project.refund' }, WRITES, '', []],
  ['has an amount', { action: 'project.delete', amount: -5 }, WRITES, '', []],
  ['has its label from the request', { action: 'project.delete' }, WRITES, '{"as":"project.delete"}', []],
  ['decides its own request', { action: 'project.delete' }, ['select * from entries', ...WRITES], '', []],
])('an entry that others read, and that %s', (_name, row, texts, content, audits) => {
  const state: Fact[] = [roles, ['projects', { deleted: true }], ['entries', row]];
  const first = changesBetween([roles, ['projects', { deleted: false }]], state, comparer);
  const sent = { request: { path: '/projects/1', content }, result: { body: {}, messages: messagesOf(texts) }, state, first };
  expect(auditsOf(sent as SentTwice, () => true)).toEqual(audits);
});
