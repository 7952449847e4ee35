import { describe, expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Run } from '../../src/core/run.js';
import { explain } from '../explain.js';
import { meaningOf } from '../../src/core/event-descriptions.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';

/** An event: its node, its type, the index of its cause, and further fields of its body. */
type Line = readonly [node: string, type: string, cause: number, more?: Readonly<Record<string, string>>];
const traceOf = (...lines: readonly Line[]): TraceEvent[] =>
  lines.map(([node, type, cause, more = {}], index) => ({
    index,
    at: index * 1_000,
    node,
    incarnation: node === '' ? 0 : 1,
    life: node === '' ? 0 : 1,
    cause,
    body: { type, ...more },
    meaning: meaningOf(kelpieEvents, { type, ...more }),
  }));
const types = (events: readonly TraceEvent[]): string[] => events.map(({ body }) => body.type);
const runOf = (more: object): Run => ({ case: { workload: {} }, faults: [], violations: [], pending: [], ...more }) as unknown as Run;
const selected = (trace: readonly TraceEvent[], indices: readonly number[]) => indices.map((index) => trace[index] as TraceEvent);
const failing = (event: number) => runOf({ violations: [{ event, nodes: [], statement: '', expected: '', seen: '' }] });
const leadingTo = (trace: readonly TraceEvent[], event: number) => selected(trace, explain(failing(event), trace).related);
const storyOf = (trace: readonly TraceEvent[], run: Run) => selected(trace, explain(run, trace).events);
const lastOf = (trace: readonly TraceEvent[], pending: readonly string[]) => storyOf(trace, runOf({ verdict: 'liveness', pending }));
const a = { actor: 'ledger:l1' };
const b = { actor: 'ledger:l2' };

describe('the events that led to another one', () => {
  test('are its causes, through packets, and not every earlier event', () => {
    const trace = traceOf(
      ['c1', 'op.invoke', -1, { op: 'x' }],
      ['c2', 'op.invoke', -1, { op: 'y' }],
      ['c1', 'send', 0],
      ['n1', 'deliver', 2],
      ['n2', 'claim.read', 1, b],
      ['n1', 'commit.done', 3, a],
    );
    expect(types(leadingTo(trace, 5))).toEqual(['op.invoke', 'commit.done']);
    expect(leadingTo(trace, 5)[0]?.node).toBe('c1');
  });

  test('include what other nodes did to the same actor, with the causes of that', () => {
    const trace = traceOf(
      ['c2', 'op.invoke', -1, { op: 'y' }],
      ['n2', 'claim.commit', 0, a],
      ['n3', 'claim.commit', -1, b],
      ['n1', 'claim.commit', -1, a],
    );
    expect(leadingTo(trace, 3).map(({ index }) => index)).toEqual([0, 1, 3]);
  });

  test('include faults on the nodes involved', () => {
    const trace = traceOf(['n1', 'claim.commit', -1, a], ['n1', 'pause', -1], ['n9', 'kill', -1], ['n2', 'claim.commit', -1, a]);
    expect(types(leadingTo(trace, 3))).toEqual(['claim.commit', 'pause', 'claim.commit']);
  });

  test('include an old crash, however many events follow', () => {
    const calls = Array.from({ length: 100 }, (_, nth): Line => ['n1', 'invoke.start', 4 + nth, a]);
    const trace = traceOf(
      ['n1', 'boot', -1, { reason: 'start' }],
      ['', 'fault', -1, { action: 'begins' }],
      ['n1', 'commit.start', -1, b],
      ['n1', 'kill', 2, { reason: 'crash during a commit' }],
      ['n1', 'boot', 1, { reason: 'restart' }],
      ...calls,
      ['n1', 'commit.done', 104, a],
    );
    const led = leadingTo(trace, 105);
    expect(types(led).slice(0, 3)).toEqual(['kill', 'boot', 'invoke.start']);
    expect(led.length).toBeLessThanOrEqual(60);
    expect(led.at(-1)?.index).toBe(105);
  });

  test('fill a short story with the last steps of the host, each kind once', () => {
    const changes = Array.from({ length: 30 }, (): Line => ['n1', 'node.list', -1]);
    const trace = traceOf(['n1', 'claim.read', -1, b], ...changes, ['n1', 'claim.commit', -1, a]);
    expect(storyOf(trace, failing(31)).map(({ index }) => index)).toEqual([30, 31]);
  });

  test('include the latest operation of a device that has failed, and the next one', () => {
    const opened = (outcome: string): Line => ['n1', 'disk', -1, { operation: 'open', path: 'log', outcome }];
    const trace = traceOf(opened('EIO'), ...Array.from({ length: 100 }, () => opened('ok')), ['n1', 'claim.commit', -1, a]);
    expect(storyOf(trace, failing(101)).map(({ index }) => index)).toEqual([0, 1, 100, 101]);
  });

  test('prefer important events when there are too many', () => {
    const reads = Array.from({ length: 100 }, (): Line => ['n1', 'kv.read', -1, a]);
    const trace = traceOf(['n2', 'claim.commit', -1, a], ...reads, ['n1', 'commit.done', -1, a]);
    const led = leadingTo(trace, 101);
    expect(types(led)).toContain('claim.commit');
    expect(led.length).toBeLessThanOrEqual(60);
    expect(led.at(-1)?.index).toBe(101);
  });

  test('use the subject of the nearest cause when the event has none', () => {
    const trace = traceOf(['n2', 'claim.commit', -1, a], ['n1', 'claim.read', -1, a], ['', 'phase', 1]);
    expect(types(leadingTo(trace, 2))).toEqual(['claim.commit', 'claim.read', 'phase']);
    expect(leadingTo(trace, 7)).toEqual([]);
    expect(types(leadingTo(traceOf(['', 'phase', -1]), 0))).toEqual(['phase']);
  });
});

describe('the last events of unfinished work', () => {
  const calls = Array.from({ length: 60 }, (): Line => ['n1', 'invoke.start', -1, a]);
  const trace = traceOf(
    ['n3', 'boot', -1, { reason: 'start' }],
    ['n3', 'node.register', -1],
    ['n3', 'database', -1],
    ...calls,
    ['n3', 'claim.read', -1, b],
    ['n3', 'member.join-fail', -1],
    ['n1', 'exit', -1],
  );

  test('are those about the node that is named, and not those of its actors', () => {
    expect(types(lastOf(trace, ['n3 is no member of the cluster: nobody lets it in']))).toEqual([
      'boot',
      'node.register',
      'member.join-fail',
    ]);
  });

  test('are the latest of the actor that is named, without repetitions', () => {
    const led = lastOf(trace, ['ledger:l1 is called by c1, c2 and no node holds it']);
    expect(led.map(({ index }) => index)).toEqual([62]);
  });

  test('are those that a node emitted when none is about the node itself', () => {
    const [op, other] = [{ op: 'c2-7' }, { op: 'c2-8' }];
    const client = traceOf(['c2', 'boot', -1, { reason: 'start' }], ['c2', 'op.invoke', -1, op], ['c1', 'op.invoke', -1, other]);
    expect(types(lastOf(client, ['transfer of c2 has had no answer since 3 s']))).toEqual(['boot', 'op.invoke']);
  });

  test('belong to the last operation without an answer when the sentences name nothing', () => {
    const reads = traceOf(
      ['n1', 'boot', -1, { reason: 'restart' }],
      ['n1', 'wal.recover', -1],
      ['n2', 'wal.recover', -1],
      ['observer', 'op.invoke', -1, { op: 'observer-1', node: 'n2' }],
      ['observer', 'op.fail', -1, { op: 'observer-1' }],
      ['observer', 'op.invoke', -1, { op: 'observer-2', node: 'n1' }],
    );
    expect(lastOf(reads, ['reading back has not completed']).map(({ index }) => index)).toEqual([0, 1, 5]);
  });

  test('end with the last event when nothing is named and every operation has its answer', () => {
    expect(lastOf(trace, ['somebody waits']).at(-1)).toBe(trace.at(-1));
  });
});
