import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { TraceEvent } from '../../../src/core/trace.js';
import { type ActorData, checkedState, execute, NO_DATA, rejectionBySender, stateOf } from './model.js';
import type { Call, Program } from './program.js';
import { ReminderTimes } from './reminder-times.js';
import { Repeats } from './repeats.js';
import { Run } from './run.js';

const run = (steps: Program, before = NO_DATA, actor = 'plain:a', name = 'r') =>
  execute(before, { actor, run: name, version: 0, steps, state: stateOf(before, 0), hasResult: true, seen: [] });
const after = (steps: Program, before = NO_DATA, name = 'r'): ActorData =>
  run(steps, before, 'plain:a', name).success?.after ?? expect.fail('it fails');
const set = (key: string) => ({ do: 'kv.set', key, value: key }) as const;
const remind = (name: string) => ({ do: 'reminders.set', name, afterMicros: 0, steps: [], value: null }) as const;

describe('the reference model', () => {
  it('imports nothing of the runtime but its limits', () => {
    for (const file of ['flow', 'model', 'program', 'repeats', 'values']) {
      expect(readFileSync(new URL(`${file}.ts`, import.meta.url), 'utf8').replace('src/kelpie/tuning.js', '')).not.toMatch(
        /from '.*kelpie\//,
      );
    }
  });

  it('sorts keys by their UTF-8 bytes, and counts a limit from the back in reverse', () => {
    const data = after(['\u{1f600}', 'a', '\uffff', 'ab'].map(set));
    expect(run([{ do: 'kv.list', prefix: '', reverse: true, limit: 3 }], data).seen).toEqual([
      JSON.stringify(['\u{1f600}', '\uffff', 'ab']),
    ]);
  });

  it('gives a read that is awaited later what was written before it was called', () => {
    const { success } = run([{ do: 'kv.list', prefix: '', awaits: 'at-end' }, { do: 'kv.clear' }], after([set('a')]));
    expect(success?.result).toBe('[["r",null],["a"]]');
  });

  it('stores a migrated state whose fields a schema has only reordered', () => {
    const before = { ...NO_DATA, state: { items: [], note: 1, count: 2 } };
    const found = stateOf(before, 1);
    const versionAfter = (state) =>
      execute(before, { actor: 'checked:a', run: 'r', version: 1, steps: [], state, hasResult: false, seen: [] }).success?.after.version;
    expect([found, checkedState(found)].map(versionAfter)).toEqual([0, 1]);
  });

  it('keeps keys and the newest reminders when the state is deleted', () => {
    const data = after([remind('new'), { do: 'state.delete' }], after([set('a'), remind('old')], NO_DATA, 'earlier'));
    expect([data.state, [...data.kv.keys()], [...data.reminders.keys()]]).toEqual([undefined, ['a'], ['new']]);
  });

  it.each<[string, Program, string, string?]>([
    ['an unknown code', [set('a'), { do: 'throw', what: 'no-such-code' }], 'actor-error'],
    ['a Map in the state', [{ do: 'state.assign', field: 'note', value: { $js: 'map' } }], 'invalid-argument'],
    ['a state that breaks its schema', [{ do: 'state.assign', field: 'count', value: 'x' }], 'actor-error', 'checked:a'],
    ['a result of more than 1 MB of UTF-8', [{ do: 'return', value: { $long: 500_000, of: 'é' } }], 'too-large'],
    ['a reminder without onReminder', [remind('r')], 'invalid-argument', 'bare:a'],
  ])('allows no success after %s', (_, steps, code, actor) => {
    const { success, errors } = run(steps, NO_DATA, actor);
    expect({ success, errors }).toEqual({ success: undefined, errors: [code] });
  });

  it('rejects calls that return to their chain or are too deep', () => {
    const call: Call = { actor: 'plain:a', operation: 'run', steps: [], argument: null };
    const chains = [['plain:b'], ['plain:a'], ['plain:b', 'plain:c']];
    expect(chains.map((chain) => rejectionBySender(call, 's', chain, 1))).toEqual([undefined, 'reentrant', 'too-large']);
  });
});

describe('a reminder that repeats every second', () => {
  const eventOf = (at: number, body: object) => ({ index: at, at, node: 'n1', incarnation: 1, body }) as TraceEvent;
  const reminder = { origin: 'r0.0', payload: { steps: [], value: null }, everyMicros: 1e6, failures: 0, error: null };
  const listed = '{"error":null,"everyMicros":1000000,"failures":0,"name":"r","payload":{"steps":[],"value":null}}';

  function fire(before: ActorData, dueMicros: number, lateMicros: number) {
    const entry = { is: 'onReminder', name: 'r', dueMicros, reminder: listed } as const;
    const begin = { type: 'program.begin', actor: 'plain:a', run: 'r1', request: 'q', version: 0, entry } as const;
    return new Run(eventOf(0, begin), begin, { before, token: 1, send: undefined, lateMicros }, new Repeats()).judge();
  }

  it.each([
    [6e6, undefined],
    [2e6, /fires once for the periods/],
    [6.5e6, /keeps its period/],
  ])('was due at 1 s, fired 4.5 s late, and is next due at %i us', (dueMicros, expected) => {
    const first = fire({ ...NO_DATA, reminders: new Map([['r', reminder]]) }, 1e6, 4.5e6);
    const second = fire(('expectation' in first && first.expectation.success?.after) || NO_DATA, dueMicros, 0);
    expect('mismatch' in second ? second.mismatch.expected : undefined).toEqual(expected && expect.stringMatching(expected));
  });

  it('is known to be late only without a fault', () => {
    const times = new ReminderTimes({ reminderPollMicros: 100_000 }, 0);
    times.observe(eventOf(0, { type: 'reminder.find', actor: 'plain:a', request: 'q' }));
    expect(times.lateMicros(eventOf(10e6, {}), 'plain:a', 'q')).toBe(8.8e6);
    times.observe(eventOf(9e6, { type: 'fault', fault: 'database/unavailable', label: 'f', action: 'begins' }));
    expect(times.lateMicros(eventOf(20e6, {}), 'plain:a', 'q')).toBe(0);
  });

  it.each([
    [2e6, undefined],
    [1e6, 'it runs again after 1000000 us'],
  ])('runs again %i us after its third failure', (at, seen) => {
    const times = new ReminderTimes({ reminderPollMicros: 100_000 }, 0);
    const about = { actor: 'plain:a', name: 'r' };
    times.observe(eventOf(0, { type: 'reminder.write', ...about, why: 'retry', after: { plannedBy: 1, failures: 3 } }));
    expect(times.observe(eventOf(at, { type: 'reminder.fire', ...about, plannedBy: 1 }))?.seen).toBe(seen);
  });
});
