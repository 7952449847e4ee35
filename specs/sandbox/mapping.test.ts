import { describe, expect, test } from 'vitest';
import type { SandboxState } from '../../src/kelpie/events/kelpie-events.js';
import { buggyModel, judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const through = (...states: readonly SandboxState[]): readonly Line[] =>
  states.slice(1).map((to, i) => {
    const from = states[i] ?? 'stopped';
    return ['n1', { type: 'sandbox.change', slot: 1, from, to, actor: 'sandboxes:a', sandbox: 'n1.1' }];
  });
const run = (files = 'f'): Line => [
  'n1',
  { type: 'sandbox.run', slot: 1, actor: 'sandboxes:a', sandbox: 'n1.1', program: 'append', files, kept: 'f' },
];
const opened = through('stopped', 'creating', 'running');

describe('events of sandboxes that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    [
      'commands with pauses, and a second life',
      [...opened, run(), ...through('running', 'paused', 'running'), run(), ...through('running', 'destroying', 'stopped', 'creating')],
    ],
    ['an end while it starts', through('stopped', 'creating', 'destroying', 'stopped')],
    ['a start that fails', through('stopped', 'creating', 'failed', 'destroying', 'stopped')],
    ['the end of a node in the middle of a command', [...opened, run(), ['n1', { type: 'kill', reason: 'test' }]]],
    ['a sandbox whose files were not committed', [...opened, run(), ...through('running', 'paused', 'destroying', 'stopped')]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });
});

describe('events of sandboxes that the spec rejects:', () => {
  test.each<readonly [string, readonly Line[], string]>([
    ['a second start', [...opened, ...through('running', 'creating')], 'sandbox.change: Create'],
    ['a command in a paused sandbox', [...opened, ...through('running', 'paused'), run()], 'sandbox.run: Run'],
    ['a second command before the first has committed', [...opened, run(), run()], 'sandbox.run: Run'],
    ['files of a call that failed', [...opened, run('other')], 'sandbox.run: a command runs on files that its actor has not committed'],
    ['a slot that outlives its node', [...opened, ['n1', { type: 'kill', reason: 'test' }], run()], 'sandbox.run: Run'],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toBe(seen);
  });

  test('the bug CheckThenAct: a sandbox runs after somebody has begun to end it', async () => {
    const eventLog = through('stopped', 'creating', 'destroying', 'running');
    const { judge: withBug } = await buggyModel(mapping, 'CheckThenAct', { SandboxStateConsistency: () => true });
    expect([judge(eventLog), withBug(eventLog)]).toEqual(['sandbox.change: Ready', 'accepted']);
  });
});
