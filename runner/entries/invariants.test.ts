/** The invariant groups in the simulations of a user. */
import { describe, expect, test } from 'vitest';
import { OFFERED } from '../../invariants/groups/group.js';
import { invariants } from '../../invariants/index.js';
import { WORLD_SENTENCES } from '../../src/core/trace.js';
import { prepareHere } from '../testing/run-here.js';
import { draw, type HostProgram, type Run, simulate, simulation, type SimulationOptions } from './index.js';
import * as groups from './invariants.js';

const { actorState, singleActivation, wal } = groups;

async function runOf(given: SimulationOptions['invariants'], ...programs: readonly HostProgram<void>[]): Promise<Run> {
  const scenario = simulation('groups', given === undefined ? {} : { invariants: given }, async (sim) => {
    for (const [at, program] of programs.entries()) await sim.host(`h${at}`, program).finished;
  });
  return (await simulate(draw(1, scenario), { scenario })).run;
}

const violatedIn = ({ violations }: Run): readonly string[] => violations.map(({ invariant }) => invariant);

describe.each(Object.entries(groups))('%s', (_, group) => {
  test('lists exactly the events that its invariants read', () => {
    const read = OFFERED.filter(({ id }) => group.some((member) => member.id === id)).flatMap(({ eventTypes = [] }) => eventTypes);
    expect(new Set<string>(group.eventTypes)).toEqual(new Set(read.filter((type) => !(type in WORLD_SENTENCES))));
  });

  test('fails a run without its events, in which no invariant holds', async () => {
    const run = await runOf(group, () => console.log('{ not JSON'));
    expect(run.violations).toMatchObject([{ invariant: group.at(-1)?.id, seen: expect.stringContaining('has checked nothing') as string }]);
    expect(group.map(({ id }) => run.judgements[id])).not.toContain('holds');
  });
});

test('every invariant of a spec is in a group', () => {
  const grouped = Object.values(groups).flatMap((group) => group.map(({ id }) => id));
  expect(invariants.filter(({ id, spec }) => spec !== undefined && !grouped.includes(id))).toEqual([]);
});

test.each([
  [1, []],
  [0, ['durability']],
])('wal reads events that are printed: a recovery with %i entries', async (entries, violated) => {
  const run = await runOf(wal, () => {
    console.log(JSON.stringify({ type: 'wal.append', id: 1, key: 'a' }));
    console.log(' ', JSON.stringify({ type: 'wal.recover', entries, pending: entries, nextId: 2 }));
  });
  expect(violatedIn(run)).toEqual(violated);
  const together = await runOf(wal, () => {
    console.log('opened\n%j\n%j', { type: 'wal.append', id: 1, key: 'a' }, { type: 'wal.recover', entries, pending: entries, nextId: 2 });
  });
  expect(violatedIn(together)).toEqual(violated);
});

test.each([
  [null, []],
  [8, ['rollback-correctness']],
])('actorState compares the state after a rollback: %s', async (state, violated) => {
  const run = await runOf(actorState, (host) => {
    actorState.emit(host, { type: 'activate.load', actor: 'a', token: 1, stateVersion: 0, state: null });
    actorState.emit(host, { type: 'rollback', actor: 'a', token: 1, request: null, reason: 'error', state });
  });
  expect(violatedIn(run)).toEqual(violated);
});

test.each([
  ['10', []],
  ['9', ['no-zombie-write']],
])('tokens and versions that are strings are ordered as numbers: a write under token %s', async (token, violated) => {
  const run = await runOf(singleActivation, () => {
    console.log('%j', { type: 'claim.commit', actor: 'lock', claim: 'a', token: '9', version: '98' });
    console.log('%j', { type: 'claim.commit', actor: 'lock', claim: 'b', token: '10', version: '99' });
    console.log('%j', { type: 'commit.done', actor: 'lock', commit: 'c', token, version: '100' });
  });
  expect(violatedIn(run)).toEqual(violated);
});

test('several groups are checked together', async () => {
  const grant: HostProgram<void> = (host) =>
    singleActivation.emit(host, { type: 'claim.commit', actor: 'lock', claim: host.name, token: 1, version: -1 });
  const append: HostProgram<void> = (host) => wal.emit(host, { type: 'wal.append', id: 1, key: 'a' });
  expect(violatedIn(await runOf([wal, singleActivation], append, grant))).toEqual([]);
  expect(violatedIn(await runOf([wal, singleActivation], grant))).toEqual(['wal-events']);
  expect(violatedIn(await runOf([wal, singleActivation], append, grant, grant))).toEqual(['single-activation']);
});

test('a run in which a fault kills the program is not blamed for missing events, and the other runs are', async () => {
  const scenario = simulation('silent', { faults: ['crash/kill'], invariants: wal }, async (sim) => {
    sim.host('log', (host) => host.handle(() => null));
    await sim.sleep(100);
  });
  await prepareHere(scenario);
  const seen = new Set<string>();
  for (let seed = 0; seed < 30; seed++) {
    const { run, trace } = await simulate(draw(seed, scenario), { scenario, record: true });
    seen.add(`${trace.some(({ body }) => body.type === 'kill')} ${run.judgements['wal-events']}`);
  }
  expect(seen).toEqual(new Set(['true unknown', 'false violated']));
});

test('an event with a wrong type or without a field is rejected', async () => {
  const host = { tracer: { emit: () => undefined, count: () => undefined } };
  expect(() => wal.emit(host, { type: 'wal.apend' } as never)).toThrow("wal reads no event 'wal.apend'; emit one of wal.append, ");
  expect(() => wal.emit(host, { type: 'wal.append', key: 'a' } as never)).toThrow("the event wal.append needs the field 'id'");
  const run = await runOf(wal, () => console.log(JSON.stringify({ type: 'wal.append', key: 'a' })));
  expect(run.violations).toMatchObject([{ invariant: 'wal-events', expected: "the event wal.append has the field 'id'" }]);
});

test.each([
  [{ type: 'wal.append', key: 'a' }, 'wal-events'],
  [{ type: 'wal.apend' }, 'usage'],
])('the event %j fails the run even in a request whose client tolerates errors', async (event, invariant) => {
  const scenario = simulation('tolerates', { invariants: [wal] }, async (sim) => {
    sim.host('server', (host) => host.handle(() => (wal.emit(host, event as never), null)));
    await sim.host('client', (host) => host.request('server', null).catch(String)).finished;
  });
  const { run } = await simulate(draw(0, scenario), { scenario });
  expect(run.violations[0]).toMatchObject({ invariant });
});

test.each([
  [['wal'], 'invariants must be an array of invariants or groups'],
  [[wal, wal], "has two invariants with the id 'atomic-visibility'"],
])('a wrong option invariants is rejected: %#', (given, message) => {
  expect(() => simulation('groups', { invariants: given as never }, () => undefined)).toThrow(message);
});

test.each([
  [98n, 'no-zombie-write', 'at version 100'],
  [2n ** 60n, 'single-activation-events', '1152921504606846976'],
])('a bigint is a number if it fits: versions from %s', async (first, invariant, message) => {
  const run = await runOf(singleActivation, (host) => {
    singleActivation.emit(host, { type: 'claim.commit', actor: 'lock', claim: 'a', token: 9n, version: first } as never);
    singleActivation.emit(host, { type: 'claim.commit', actor: 'lock', claim: 'b', token: 10n, version: first + 1n } as never);
    singleActivation.emit(host, { type: 'commit.done', actor: 'lock', commit: 'c', token: 9n, version: first + 2n } as never);
  });
  expect(run.violations[0]).toMatchObject({ invariant, seen: expect.stringContaining(message) as string });
});

test.each([
  [{ type: 'commit.done', actor: 'lock', commit: 'c', token: 1, version: '0/FF' }, "an integer below 2^53 in the field 'version'"],
  [{ type: 'commit.done', actor: 'lock', commit: 'c', token: null, version: 1 }, "an integer below 2^53 in the field 'token'"],
  [{ type: 'wal.end', id: 1, key: 'a', status: 'done' }, "'complete' or 'failed' in the field 'status'"],
  [{ type: 'wal.cleanup', keys: 'ab' }, "an array of keys in the field 'keys'"],
  [{ type: 'activate.load', actor: 'a', token: 1, state: { count: 1 } }, "a checksum or null in the field 'state'"],
])('the event %j fails the run, because it could not be checked', async (event, needed) => {
  const run = await runOf('state' in event ? actorState : [wal, singleActivation], () => console.log('%j', event));
  expect(run.violations).toMatchObject([{ expected: `the event ${event.type} has ${needed}` }]);
});

test('missing events do not hide why the program never emitted one', async () => {
  expect((await runOf(wal, () => Promise.reject(new Error('no disk')))).verdict).toBe('crash');
  expect((await runOf(wal, () => new Promise(() => undefined))).verdict).toBe('liveness');
});

test('keys may be numbers', async () => {
  const run = await runOf(wal, () => {
    console.log('%j', { type: 'wal.append', id: 1, key: 7 });
    console.log('%j', { type: 'wal.end', id: 1, key: 7, status: 'complete' });
    console.log('%j', { type: 'wal.cleanup', keys: [7] });
    console.log('%j', { type: 'wal.append', id: 2, key: 7 });
  });
  expect(run.verdict).toBe('pass');
});
