/** What becomes of a run after TLC has judged it. */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { mappings } from '../../specs/index.js';
import { stateIs, step } from '../../specs/projection.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';
import { RunSpecs } from './run-specs.js';
import { mappingOf } from './spec-mapping.js';
import { waysOf } from './spec-ways.js';

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-run-specs-'));
afterAll(() => rmSync(folder, { recursive: true }));

const DOOR = String.raw`---- MODULE Door ----
VARIABLE state
Init == state = "closed"
Open == state = "closed" /\ state' = "open"
Jam == state' = "jammed"
Next == Open \/ Jam
Movable == state # "jammed"
Opens == <>(state = "open")
====`;

function doorWith(name, config, options = {}) {
  writeFileSync(join(folder, 'Door.tla'), DOOR);
  writeFileSync(join(folder, name), `INIT Init\nNEXT Next\n${config}\n`);
  return mappingOf('the test', { module: join(folder, 'Door.tla'), config: join(folder, name), ...options });
}

async function concluded(all, lines, { ended = { verdict: 'pass' }, tlc = false } = {}) {
  const specs = new RunSpecs(await waysOf(all), { tlc });
  for (const [index, text] of lines.entries()) specs.observe({ index, at: index, node: 'n1', body: { type: 'log' }, text });
  const violations = specs.violations();
  return specs.conclude({ violations, spec: specs.report(), ...(violations.length > 0 ? { verdict: 'spec-divergence' } : ended) });
}

const OPEN = '{"action":"Open"}';

test.for([
  '{"action":"Op',
  '{"action":"Open"',
  '{"args":[NaN],"action":"Open"}',
  "{'action': 'Open'}",
  OPEN + OPEN,
  '{"state":{"state":undefined}}',
])('the broken step %s fails the run', async (line) =>
  expect((await concluded([doorWith('plain.cfg', '')], [line])).violations[0]?.seen).toContain('it is not JSON'),
);

const ORDINARY_LINES = ["{ user: 'ann', action: 'login' }", "{ action: 'login' }", "{ state: 'up' }", '{ id: 1, state: { up: true } }'];

test('a line that only resembles a step, and a property that no run can violate, get a caveat', async () => {
  const caveatsOf = async (line, config = '') =>
    (await concluded([doorWith(`caveat${config.length}.cfg`, config)], [OPEN, line])).caveats?.map(({ id }) => id);
  for (const line of [`step ${OPEN}`, '  "action": "Open",', `[${OPEN}]`, '{"args":[]}', "{ user: 'ann', action: 'Open' }"])
    expect(await caveatsOf(line)).toEqual(['spec/Door/unread']);
  for (const line of ['{ not: json', 'action: none', '{"state":"up"}', ...ORDINARY_LINES]) expect(await caveatsOf(line)).toBeUndefined();
  expect(await caveatsOf('', 'PROPERTY Opens')).toEqual(['spec/Door/dropped']);
});

function specOf(module, source, config, options = {}) {
  writeFileSync(join(folder, `${module}.tla`), `---- MODULE ${module} ----\nEXTENDS Naturals\n${source}\n====`);
  writeFileSync(join(folder, `${module}.cfg`), `INIT Init\nNEXT Next\n${config}\n`);
  return mappingOf('the test', { module: join(folder, `${module}.tla`), ...options });
}

const logOf = (...steps) => steps.map((one) => JSON.stringify(one));

describe.for([false, ...(tlcPlace === undefined ? [] : [true])])('logged values, with TLC: %s', (tlc) => {
  test.for([{}, { $fn: [['ann', 0]] }])('%j is a whole function', async (cash) => {
    const bank = specOf('Bank', 'VARIABLE cash\nInit == cash = [ann |-> 0, ben |-> 0]\nLook == UNCHANGED cash\nNext == Look', '');
    const lines = logOf({ action: 'Look', state: { cash } });
    expect((await concluded([bank], lines, { tlc })).verdict).toBe('spec-divergence');
  });

  test('null stands for the only model value that can be at its place', async () => {
    const source = String.raw`CONSTANTS Follower, Leader, Nil
VARIABLE node
Init == node = [role |-> Follower, vote |-> Nil]
Become(role) == node' = [node EXCEPT !.role = role]
Next == \E role \in {Follower, Leader} : Become(role)`;
    const election = specOf('Election', source, 'CONSTANTS Follower = Follower Leader = Leader Nil = Nil');
    const after = (step) => concluded([election], logOf({ action: 'Become', ...step }), { tlc });
    expect((await after({ state: { node: { role: 'Leader', vote: null } } })).verdict).toBe('pass');
    for (const step of [{ state: { node: { role: null } } }, { args: [null] }])
      expect((await after(step)).violations[0].seen).toContain('is ambiguous, since it could be Follower or Leader;');
  });
});

describe.skipIf(tlcPlace === undefined)('with TLC', () => {
  const TICKETS = String.raw`VARIABLE last
Init == last = 0
Issue(n) == n > last /\ n # 2 /\ last' = n
Close == last > 5 /\ last' = 0
Next == Close \/ \E more \in 1..3 : Issue(last + more)`;

  test('arguments that Next does not offer get the reason of a conjunct', async () => {
    const tickets = specOf('Tickets', TICKETS, '');
    const seenAfter = async (ticket) => (await concluded([tickets], logOf({ action: 'Issue', args: [ticket] }))).violations[0].seen;
    expect(await seenAfter(0)).toContain('because n > last is false');
    expect(await seenAfter(9)).toContain('because Next has no such step');
  });

  test('a step with alternatives gets the reason of the one that comes furthest', async () => {
    const steps = [{ action: 'Issue', args: [2] }, { action: 'Close' }];
    const mapping = { start: (instances) => ({ observe: () => instances.see('it', { key: 'either', steps }) }) };
    const [violation] = (await concluded([specOf('Tickets', TICKETS, '', { mapping })], [''])).violations;
    expect(violation).toMatchObject({ seen: expect.stringContaining('n # 2') });
  });

  test('a forbidden step counts before the hang or the error that follows it', async () => {
    const door = doorWith('invariant.cfg', 'INVARIANT Movable');
    for (const verdict of ['liveness', 'crash', 'hang']) {
      const run = await concluded([door], [OPEN, OPEN], { ended: { verdict, reason: 'later' } });
      expect([run.verdict, run.reason]).toEqual(['spec-divergence', undefined]);
      const jammed = await concluded([door], ['{"action":"Jam"}'], { ended: { verdict, reason: 'later' } });
      expect(jammed).toMatchObject({ verdict: 'spec-divergence', violations: [{ spec: 'Door!Movable' }] });
    }
    expect(await concluded([door], [OPEN], { ended: { verdict: 'crash', reason: 'later' } })).toMatchObject({
      verdict: 'crash',
      reason: 'later',
    });
  });

  test('a mapping with conditions is judged too, with the hidden steps that they need', async () => {
    const start = (instances) => ({
      observe: ({ text }) =>
        instances.see(
          'it',
          stateIs(text, ({ state }) => state === text),
        ),
    });
    const door = doorWith('hidden.cfg', 'INVARIANT Movable', { mapping: { hidden: ['Open', 'Jam'], start } });
    expect(await concluded([door], ['closed', 'open'], { tlc: true })).toMatchObject({ spec: { Door: { tlc: { result: 'accepted' } } } });
    expect((await concluded([door], ['open', 'jammed'], { tlc: true })).verdict).toBe('spec-divergence');
  });

  test("Kelpie's small models are followed together, and a rejection names its conjunct", async () => {
    const playing = (module, ...observations) => ({
      ...mappings.find((one) => one.module === module),
      eventTypes: ['log'],
      start: (instances) => ({ observe: () => observations.forEach((one) => instances.see('it', one)) }),
    });
    const serving = stateIs('n1 serves', ({ phase }) => phase.n1 === 'Serving');
    const lease = playing('KelpieLease', step('AcquireDone', 'n1'), serving);
    const sandbox = playing('KelpieSandbox', step('Create'), step('Ready'), step('Ready'));
    const { spec, violations } = await concluded([lease, sandbox], [''], { tlc: true });
    expect(spec.KelpieLease.tlc).toEqual({ result: 'accepted', actions: 1, isPath: true });
    expect(spec.KelpieSandbox.tlc).toMatchObject({ result: 'rejected' });
    expect(violations[0].expected).toContain('TLC rejects Ready, because opening = "Made" is false');
  });
});
