import { expect, test } from 'vitest';
import { tracerContract } from '../fixtures/tracer-contract.js';
import type { ProgramEvent } from '../core/ports.js';
import { LogTracer } from './tracer.js';

function logged(): { readonly tracer: LogTracer; lines(): readonly Record<string, unknown>[] } {
  const written: string[] = [];
  const tracer = new LogTracer({ node: 'n1', level: 'debug', destination: { write: (line) => written.push(line) } });
  return { tracer, lines: () => written.map((line) => JSON.parse(line) as Record<string, unknown>) };
}

tracerContract('the log', {
  make: () => {
    const { tracer, lines } = logged();
    return {
      tracer,
      events: () => lines().map((line) => line['event'] as ProgramEvent),
      counters: () => tracer.counters(),
      run: (body) => body(),
    };
  },
});

test('events that concern operators have the level and the words for them', () => {
  const { tracer, lines } = logged();
  tracer.emit({ type: 'heartbeat.suspect', member: 'n2', nodeLife: 1, missed: 3 } as ProgramEvent);
  tracer.emit({ type: 'heartbeat.trust', member: 'n2', nodeLife: 1 } as ProgramEvent);
  expect(lines()).toMatchObject([
    { level: 40, msg: 'heartbeat.suspect', event: { member: 'n2' }, notice: 'member n2 does not respond: 3 heartbeats missed' },
    { level: 30, msg: 'heartbeat.trust', notice: 'member n2 responds again' },
  ]);
});

test('an error of onEnd is a warning with its message', () => {
  const { tracer, lines } = logged();
  tracer.emit({ type: 'activate.end-fail', actor: 'cart:a', code: 'actor-error' } as ProgramEvent, 'cleanup failed');
  expect(lines()).toMatchObject([{ level: 40, notice: expect.stringContaining('onEnd of cart:a failed'), error: 'cleanup failed' }]);
});

test('text in a line cannot change a terminal', () => {
  const text = 'a\u009b2J\u202e\u001b[2J\n';
  const written: string[] = [];
  const tracer = new LogTracer({ node: 'n1', level: 'info', destination: { write: (line) => written.push(line) } });
  tracer.log.info({ text }, 'x');
  expect(written[0]).toMatch(/^[\x20-\x7e]+\n$/);
  expect(JSON.parse(written[0] ?? '')).toMatchObject({ text });
});

test('a line names node and event type, and counters share one line', () => {
  const { tracer, lines } = logged();
  tracer.emit({ type: 'claim.commit' });
  tracer.count('b', 2);
  tracer.count('a');
  tracer.logCounters();
  expect(lines()[0]).toMatchObject({ node: 'n1', msg: 'claim.commit' });
  expect(lines()[1]).toMatchObject({ msg: 'counters', counters: { a: 1, b: 2 } });
  expect(Object.keys(lines()[1]?.['counters'] as object)).toEqual(['a', 'b']);
});

test('work that keeps failing gets one warning for each type of actor, with its error', () => {
  const { tracer, lines } = logged();
  for (const actor of ['old:a', 'old:b', 'other:a', 'old:a']) {
    tracer.emit({ type: 'work.fail', work: 'reminder-delivery', actor, code: 'node-unavailable' } as ProgramEvent, 'no such type');
  }
  expect(lines().map(({ level }) => level)).toEqual([40, 20, 40, 20]);
  expect(lines()[0]).toMatchObject({ notice: expect.stringContaining('old:a'), error: 'no such type' });
});
