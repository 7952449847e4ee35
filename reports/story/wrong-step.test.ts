/** A story has the step that went wrong: errors with their text, and work that never ends. */
import { expect, test } from 'vitest';
import { meaningOf } from '../../src/core/event-descriptions.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';
import { plainLog } from '../plain-log.js';

/** Each event is caused by the one before it. */
const traceOf = (...lines) =>
  lines.map(([node, type, { error, ...fields } = {}], index) => {
    const body = { type, ...fields };
    const details = error && { error };
    return { index, at: index * 1_000_000, node, incarnation: 1, cause: index - 1, body, details, meaning: meaningOf(kelpieEvents, body) };
  });
const storyOf = (trace, more) =>
  plainLog({ case: { workload: {} }, faults: [], violations: [], pending: [], ...more }, trace)
    .join('\n')
    .replace(/ +/g, ' ');
const violated = (trace) => storyOf(trace, { violations: [{ event: trace.length - 1, nodes: [], statement: '', expected: '', seen: '' }] });

const actor = 'diary:d1';
const call = (op, operation) => [
  ['c1', 'op.invoke', { op, kind: operation }],
  ['c1', 'client.invoke', { request: op + '-r', actor, operation }],
  ['c1', 'client.attempt', { request: op + '-r', attempt: 1, to: 'n1' }],
  ['n1', 'invoke.start', { request: op + '-r', actor, operation, tries: 1 }],
];
const ends = (op, outcome, error) => [
  ['n1', 'invoke.end', { request: op + '-r', actor, outcome, error }],
  ['c1', error ? 'op.fail' : 'op.ok', { op, code: outcome, error }],
];

test('a wrong value comes with the call that has thrown before it, and with the fields of the response', () => {
  const reads = Array.from({ length: 20 }, (_, nth) => [...call(`r${nth}`, `read${nth}`), ...ends(`r${nth}`, 'ok')]).flat();
  const trace = traceOf(...call('a', 'spoil'), ...ends('a', 'actor-error', 'it is spoilt'), ...reads, ...call('b', 'read'), [
    'c1',
    'op.ok',
    { op: 'b', result: 3 },
  ]);
  expect(violated(trace)).toMatch(/runs 'spoil' of diary:d1\n.*actor-error \(it is spoilt\)[^]*- op\.ok op=b result=3/);
});

test('an event that has only the code of an error gets its text', () => {
  const trace = traceOf(
    ...call('a', 'write'),
    ['n1', 'rollback', { actor, request: 'a-r', reason: 'node-unavailable' }],
    ['n1', 'invoke.end', { actor, request: 'a-r', outcome: 'node-unavailable', error: 'the sandbox is gone' }],
  );
  const story = storyOf(trace, { violations: [{ event: 4, nodes: [], statement: '', expected: '', seen: '' }] });
  expect(story).toContain('rolls back the changes to diary:d1: node-unavailable\n - the sandbox is gone');
});

test('a failure without a subject shows the failed attempts of its host, and not those of others', () => {
  const timeout = (node) => [node, 'forward.fail', { actor, request: 'r', to: 'n3', why: 'timeout' }];
  const others = Array.from({ length: 30 }, (_, nodes) => ['n2', 'node.list', { nodes }]);
  const story = violated(traceOf(timeout('n2'), timeout('n2'), timeout('n1'), ...others, ['n2', 'node.sizes', { collections: [] }]));
  expect(story).toContain('n2 could not forward the call for diary:d1 to n3: timeout\n - this host has that 2 times in the run');
  expect(story).not.toContain('n1');
});

test('work that never ends is named, with its failures, its last attempt and what it waits for', () => {
  const failed = (op) => [...call(op, 'read'), ...ends(op, 'corrupted', 'its record is damaged')];
  const trace = traceOf(...failed('a'), ...failed('b'), ...call('c', 'read'), ['n1', 'sandbox.wait', { actor }]);
  const story = storyOf(trace, { verdict: 'liveness', pending: ['reading back has not completed'] });
  expect(story.split('At the end:\n')[1].split('\n')).toEqual([
    " c1 calls 'read' of diary:d1 at 13.0000 s, and has no result",
    ' the same has failed 2 times since 5.0000 s; at 11.0000 s, c1 gets an error: corrupted (its record is damaged)',
    ' its last attempt: at 14.0000 s, c1 sends its call to n1',
    " its last step: at 15.0000 s, n1 runs 'read' of diary:d1",
    expect.stringMatching(/^ it waits after this step: at 16.0000 s, n1 .*sandbox/),
  ]);
});
