import { expect, test } from 'vitest';
import type { Fact } from '../../facts.js';
import { changesBetween } from '../../judge/changes.js';
import { Comparer } from '../../judge/comparer.js';
import type { SentTwice } from '../../profile.js';
import { auditsOf } from './harmless.js';

const comparer = new Comparer({ volatile: [], names: [], ignored: [] });
const roles: Fact = ['roles', { verbs: ['project.delete'] }];

test.each([
  ['notes a deletion', { action: 'project.delete' }, '', ['entries']],
  ['notes something else', { action: 'project.refund' }, '', []],
  ['has an amount', { action: 'project.delete', amount: -5 }, '', []],
  ['has its label from the request', { action: 'project.delete' }, '{"as":"project.delete"}', []],
])('an entry that something reads, and that %s', (_name, row, content, audits) => {
  const state: Fact[] = [roles, ['projects', { deleted: true }], ['entries', row]];
  const first = changesBetween([roles, ['projects', { deleted: false }]], state, comparer);
  const sent = { request: { path: '/projects/1', content }, result: { body: {} }, state, first };
  expect(auditsOf(sent as SentTwice, () => true)).toEqual(audits);
});
