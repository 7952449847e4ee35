import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const save = (sequence: number): Line => ['n1', { type: 'checkpoint.save', sequence }];
const restore = (sequence: number): Line => ['n1', { type: 'checkpoint.restore', sequence }];
const damaged = (sequence: number): Line => ['n1', { type: 'checkpoint.damaged', sequence }];
const kill: Line = ['n1', { type: 'kill', reason: 'test' }];
const exit: Line = ['n1', { type: 'exit' }];
/** After this event the disk is not trusted. */
const rot: Line = ['n1', { type: 'disk', operation: 'write', path: 'checkpoints/2', outcome: 'damaged' }];
const stale: Line = ['n1', { type: 'disk', operation: 'read', path: 'checkpoints/2', outcome: 'stale' }];
const wipe: Line = ['', { type: 'disk', operation: 'wipe', path: '', outcome: 'damaged', disk: 'n1' }];

describe('events of checkpoints that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    ['consecutive checkpoints', [save(1), save(2), save(4), save(9), save(10)]],
    ['a restart without a checkpoint', [kill, save(1), exit, restore(1), save(2)]],
    ['several restarts', [save(1), kill, restore(1), save(2), save(3), exit, restore(3), kill, restore(3), save(4)]],
    ['a checkpoint without an event, because its process died', [save(1), kill, restore(2), save(3)]],
    ['the same as the first checkpoint of a disk', [restore(3), save(4)]],
    ['a checkpoint that is restored twice', [save(1), kill, restore(1), restore(1), save(2), kill, restore(2)]],
    ['a damaged checkpoint and the one before it', [rot, save(1), save(2), kill, damaged(2), restore(1), save(3), kill, restore(3)]],
    [
      'two damaged checkpoints',
      [rot, save(1), save(2), save(3), kill, damaged(3), damaged(2), restore(1), kill, damaged(3), damaged(2), restore(1)],
    ],
    ['a checkpoint that is damaged between two restores', [save(1), save(2), kill, restore(2), rot, damaged(2), restore(1), save(3)]],
    ['a wiped disk', [save(1), save(2), kill, wipe, save(1)]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });

  test('what only an unreliable disk explains is not judged', () => {
    expect(judge([rot, save(1), save(2), kill, restore(1)])).toBe('left: the disk has lost the newest checkpoint');
    expect(judge([rot, save(1), save(2), kill, stale, damaged(2), restore(2)])).toBe('left: a read returned wrong data');
    expect(judge([rot, save(1), save(2), kill, save(1)])).toBe('left: the disk has lost every checkpoint');
  });
});

describe('events of checkpoints that the spec rejects:', () => {
  test.each<readonly [string, readonly Line[], string]>([
    ['a number that is used twice', [save(1), save(1)], 'checkpoint.save: the number belongs to an earlier checkpoint'],
    ['a checkpoint before the restore', [save(1), kill, save(2)], 'checkpoint.save: Publish'],
    ['a restore without a restart', [save(1), restore(1)], 'checkpoint.restore: Restore'],
    ['a second restore after a new checkpoint', [save(1), kill, restore(1), save(2), restore(2)], 'checkpoint.restore: Restore'],
    ['a second restore of another checkpoint', [save(1), kill, restore(1), restore(2)], 'checkpoint.restore: Restore'],
    [
      'a restore that skips the newest checkpoint',
      [save(1), save(2), kill, restore(1)],
      'checkpoint.restore: the newest checkpoint is intact and not restored',
    ],
    [
      'a restore of a damaged checkpoint',
      [rot, save(1), save(2), kill, damaged(2), restore(2)],
      'checkpoint.restore: a damaged checkpoint is restored',
    ],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toBe(seen);
  });

  test('the bug SplitCheckpoint: a number is visible without its state on a reliable disk', () => {
    expect(judge([save(1), kill, damaged(2), restore(1)])).toBe('checkpoint.damaged: a visible checkpoint is incomplete');
  });
});
