import { expect, test } from 'vitest';
import { RESERVE_SHARE, reserveShareOf } from './reserve.js';

const keys = (entries, cleared = false) => ({ writes: { cleared, entries: new Map(Object.entries(entries)) } });
const reminder = (why, after) => ({ reminders: new Map([['r', { why, after }]]) });
const NOTHING = { state: 'same', ...keys({}), reminders: new Map(), isHook: false };

test.each([
  ['a read', {}, 'reads'],
  ['a new state', { state: 'rewritten' }, 'writes'],
  ['a new state from a hook', { state: 'rewritten', isHook: true }, 'reads'],
  ['a new reminder', reminder('set', {}), 'writes'],
  ['a cancelled reminder', reminder('cancel', null), 'deletions'],
  ['a shorter state', { state: 'shorter' }, 'deletions'],
  ['a ring buffer', keys({ oldest: null, newest: {} }), 'mixed'],
  ['a tombstone in place of all keys', keys({ tombstone: {} }, true), 'deletions'],
])('%s', (_, changes, kind) => expect(reserveShareOf({ ...NOTHING, ...changes })).toBe(RESERVE_SHARE[kind]));
