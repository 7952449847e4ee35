import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const append = (key: string, id = 1): Line => ['n1', { type: 'wal.append', id, key, operation: 'step' }];
const replay = (key: string, id = 1): Line => ['n1', { type: 'wal.replay', id, key }];
const end = (key: string, status: 'complete' | 'failed' = 'complete', id = 1): Line => ['n1', { type: 'wal.end', id, key, status }];
const cleanup = (...keys: string[]): Line => ['n1', { type: 'wal.cleanup', segment: 1, dropped: keys.length, carried: 0, keys }];
const call = (key: string): Line => ['n1', { type: 'peer.call', actor: 'agents:a', service: 'model', operation: 'chat', key, attempt: 1 }];
const open: Line = ['n1', { type: 'wal.recover', segments: 1, entries: 0, pending: 0, cutBytes: 0, nextId: 1 }];
const kill: Line = ['n1', { type: 'kill', reason: 'a fault' }];
const recover: Line = ['n1', { type: 'wal.recover', segments: 1, entries: 1, pending: 1, cutBytes: 0, nextId: 2 }];

const apply = (key: string, id = 1): Line => ['n1', { type: 'wal.apply', id, key }];
const replayed: Line = ['n1', { type: 'wal.replayed' }];

const stale: Line = ['n1', { type: 'disk', operation: 'read', path: '/log/1', outcome: 'stale' }];
const wipedDisk = (disk: string): Line => ['', { type: 'disk', operation: 'wipe', path: '/', outcome: 'damaged', disk }];
const wiped = wipedDisk('n1');
const wipedElsewhere = wipedDisk('n2');

describe('events of a log that the spec allows:', () => {
  test.each<[string, Line[]]>([
    ['two concurrent operations', [append('a'), append('b'), end('b'), end('a', 'failed')]],
    ['an operation that begins when it is durable', [open, append('a'), call('a'), call('a'), end('a'), call('a')]],
    ['an operation that fails before its call, and is tried again', [open, append('a'), apply('a'), end('a', 'failed'), call('a')]],
    ['a repeated operation whose entry has no event', [open, kill, recover, call('a'), end('a')]],
    ['an operation without a usable log', [open, ['n1', { type: 'journal.unusable', what: 'journal', code: 'io' }], call('a')]],
    ['a crash and replay', [append('a'), append('b'), kill, recover, replay('a'), end('a'), replay('b'), end('b')]],
    ['a new operation during the replay', [append('a'), kill, recover, append('b'), end('b'), replay('a'), end('a')]],
    ['an entry without an event before the crash', [kill, recover, replay('a'), end('a')]],
    ['a pending operation that a repeated request completes before its replay', [append('a'), kill, recover, end('a')]],
    ['two crashes before the log is opened again', [append('a'), kill, kill, recover, replay('a')]],
    ['a mark without an event before the crash', [append('a'), kill, recover, cleanup('a'), append('a')]],
    ['an operation that is replayed although its mark may be durable', [append('a'), kill, recover, replay('a'), end('a'), cleanup('a')]],
    ['a replay to its end', [append('a'), kill, recover, replay('a'), apply('a'), end('a'), replayed]],
    ['a clean-up without an event before the crash', [append('a'), end('a'), kill, recover, append('a', 2)]],
    ['a key used again after clean-up', [append('a'), end('a'), cleanup('a', 'unknown'), append('a'), end('a')]],
    ['another key in the place of a removed one', [append('a'), append('b'), end('a'), cleanup('a'), append('c'), end('b'), end('c')]],
    ['more keys than an instance has', [append('a'), append('b'), append('c'), end('c'), end('b'), end('a')]],
    ['a wiped disk of another node', [append('a'), kill, wipedElsewhere, recover, replay('a')]],
  ])('%s', (_, lines) => expect(judge(lines)).toBe('accepted'));

  test.each<[string, Line[]]>([
    ['a wiped disk', [append('a'), kill, wiped, recover, append('a'), end('b'), end('b')]],
    ['a read that returned old data', [append('a'), kill, stale, recover, append('a')]],
  ])('is not judged after %s', (_, lines) => {
    expect(judge(lines)).toBe('left: the disk has lost durable data');
  });

  test('is judged on a node with a reliable disk', () => {
    expect(judge([append('a'), kill, wipedElsewhere, recover, append('a')])).toMatch(/^wal\.append: Ack k\d$/);
  });
});

describe('events of a log that the spec rejects:', () => {
  test.each<[string, Line[], RegExp]>([
    ['an operation that is appended twice', [append('a'), append('a')], /^wal\.append: Ack k\d$/],
    [
      'an operation that begins after its end',
      [open, append('a'), end('a'), call('a')],
      /^peer\.call: k\d is durable and takes effect now$/,
    ],
    ['an operation that begins before it is durable', [open, call('a')], /^peer\.call: k\d is durable and takes effect now$/],
    ['an operation that ends twice', [append('a'), end('a'), end('a')], /^wal\.end: MarkDurable k\d$/],
    [
      'a pending operation that is not replayed',
      [append('a'), kill, recover, replayed],
      /^wal\.replayed: the replay is over, and an entry is still pending$/,
    ],
    ['an operation that is applied after its end', [open, append('a'), end('a'), apply('a')], /^wal\.apply: k\d is durable/],
    ['an operation that is applied before it is durable', [open, apply('a')], /^wal\.apply: k\d is durable/],
    ['the replay of an ended operation', [append('a'), end('a'), kill, recover, replay('a')], /^wal\.replay: Replay k\d$/],
    ['the clean-up of a pending operation', [append('a'), cleanup('a')], /^wal\.cleanup: Cleanup k\d$/],
    [
      'the clean-up of a replayed, pending operation',
      [append('a'), kill, recover, replay('a'), cleanup('a')],
      /^wal\.cleanup: Cleanup k\d$/,
    ],
    ['an appended operation that is missing after a crash', [append('a'), kill, recover, append('a')], /^wal\.append: Ack k\d$/],
  ])('%s', (_, lines, expected) => expect(judge(lines)).toMatch(expected));
});
