import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { defineScenario, draw, loadSpec, type LoadedSpec, simulate, type SpecMapping, type SpecRun } from '../entries/index.js';
import { embeddedChecker } from './model-checkers/embedded.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';

const LOCK = `---- MODULE Lock ----
EXTENDS Naturals
CONSTANTS Clients, NoOne
VARIABLES holder, waiting
vars == <<holder, waiting>>
Init == holder = NoOne /\\ waiting = {}
Request(c) == c \\notin waiting /\\ holder # c /\\ waiting' = waiting \\cup {c} /\\ UNCHANGED holder
Grant(c) == holder = NoOne /\\ c \\in waiting /\\ holder' = c /\\ waiting' = waiting \\ {c}
Unlock(c) == holder = c /\\ holder' = NoOne /\\ UNCHANGED waiting
Next == \\E c \\in Clients : Request(c) \\/ Grant(c) \\/ Unlock(c)
Spec == Init /\\ [][Next]_vars
Free == holder = NoOne
====
`;
const CONFIG = 'SPECIFICATION Spec\nCONSTANTS\n  Clients = {c1, c2}\n  NoOne = NoOne\n';

type LockEvent = { readonly type: 'locked' | 'unlocked'; readonly by: string };

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const KEY = bytes('lock');

/** Two clients take a lock in the database. The racy ones read it in one transaction and write it in another. */
const lockScenario = (isRacy: boolean) =>
  defineScenario({
    id: 'lock',
    draw: (random) => ({
      nodes: 1,
      clients: 2,
      operations: [1, 2, 1, 2, 1, 2].map((client) => ({ client, atMicros: random.int(20_000), kind: 'lock' })),
    }),
    serve: () => new Promise(() => {}),
    async client({ clock, database, tracer }, _, operations) {
      const by = `c${operations[0]?.client ?? 0}`;
      for (const { atMicros } of operations) {
        await clock.sleep(atMicros);
        let transaction = database.transaction();
        if (((await transaction.get(KEY))?.length ?? 0) > 0) continue;
        if (isRacy) transaction = database.transaction();
        transaction.set(KEY, bytes(by));
        try {
          await transaction.commit();
        } catch {
          continue;
        }
        tracer.emit({ type: 'locked', by });
        await clock.sleep(5_000);
        tracer.emit({ type: 'unlocked', by });
        const unlocking = database.transaction();
        unlocking.set(KEY, new Uint8Array());
        await unlocking.commit();
      }
    },
  });

const mapping: SpecMapping<LockEvent> = {
  hidden: ['Request'],
  eventTypes: ['locked', 'unlocked'],
  start: (instances) => ({
    observe({ body }) {
      const action = body.type === 'locked' ? 'Grant' : 'Unlock';
      instances.see('the lock', { key: `${action} ${body.by}`, steps: [{ action, args: [body.by] }] });
    },
  }),
};

let folder: string;
let spec: LoadedSpec;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-own-spec-'));
  writeFileSync(join(folder, 'Lock.tla'), LOCK);
  writeFileSync(join(folder, 'Lock.cfg'), CONFIG);
  spec = await loadSpec({ module: join(folder, 'Lock.tla'), mapping });
});
afterAll(() => rmSync(folder, { recursive: true }));

/** The first of these seeds whose run does not pass, or the last one. */
async function runs(isRacy: boolean): Promise<{ readonly verdict: string; readonly check: SpecRun }> {
  const scenario = lockScenario(isRacy);
  for (let seed = 0; ; seed++) {
    const check = spec.run();
    const { run } = await simulate(draw(seed, scenario, { profile: 'none' }), { scenario, conformance: check });
    if (run.verdict !== 'pass' || seed === 20) return { verdict: run.verdict, check };
  }
}

describe('the runs of an own scenario', () => {
  test('follow an own spec, and are exported as modules that a model checker matches', async () => {
    expect(spec).toMatchObject({ module: 'Lock', states: 8 });
    const { verdict, check } = await runs(false);
    expect(verdict).toBe('pass');
    expect(check.report()['Lock']).toMatchObject({ divergences: 0, instances: 1 });
    const [trace, ...others] = check.traces();
    expect(others).toEqual([]);
    expect(trace).toMatchObject({ name: 'LockTrace1', isAllowed: true });
    const { name = '', source = '', config = '' } = trace ?? {};
    expect(await embeddedChecker.check({ module: name, source, config, configName: `${name}.cfg` })).toMatchObject({
      verdict: 'violated',
      invariant: 'TraceIncomplete',
    });
  });

  test('diverge when two clients have the lock at once', async () => {
    const { verdict, check } = await runs(true);
    expect(verdict).toBe('spec-divergence');
    expect(check.violations()[0]?.seen).toMatch(/^Grant c\d by locked, in the instance the lock after /);
    expect(check.traces().map(({ isAllowed }) => isAllowed)).toContain(false);
  });
});

test.skipIf(tlcPlace === undefined)('a run must satisfy the invariants of a loaded spec', { tags: 'slow' }, async () => {
  const config = join(folder, 'Free.cfg');
  writeFileSync(config, `${CONFIG}INVARIANT Free\n`);
  const scenario = lockScenario(false);
  const loaded = await loadSpec({ module: join(folder, 'Lock.tla'), config, mapping });
  const { run } = await simulate(draw(0, scenario, { profile: 'none' }), { scenario, conformance: loaded.run() });
  expect([run.verdict, JSON.stringify(run.violations)]).toEqual(['spec-divergence', expect.stringContaining('Free')]);
});

test.each([
  [
    { mapping: { ...mapping, eventTypes: ['lockd' as 'locked'] } },
    /observed nothing: the run has no event of the types \[lockd\], only of .*locked/,
  ],
  [{ mapping: { start: () => ({ observe() {} }) } }, /observed nothing: it never called instances\.see/],
  [{ mapping: { ...mapping, eventTypes: [] }, allowEmptyRuns: true }, undefined],
])('a run in which the mapping observes nothing fails, unless that is allowed: %#', async (options, seen) => {
  const scenario = lockScenario(false);
  const loaded = await loadSpec<LockEvent>({ module: join(folder, 'Lock.tla'), ...options });
  const { run } = await simulate(draw(0, scenario, { profile: 'none' }), { scenario, conformance: loaded.run() });
  expect(run.verdict).toBe(seen === undefined ? 'pass' : 'spec-divergence');
  expect(run.violations.map((violation) => violation.seen)).toEqual(seen === undefined ? [] : [expect.stringMatching(seen)]);
});

test('a wrong path, module or mapping is reported without a stack trace', async () => {
  const module = join(folder, 'Lock.tla');
  await expect(loadSpec({ module: join(folder, 'None.tla'), mapping })).rejects.toThrow(/None\.tla' cannot be read as a TLA\+ module/);
  await expect(loadSpec({ module, config: 'None.cfg', mapping })).rejects.toThrow("'None.cfg' cannot be read as a configuration");
  await expect(loadSpec({ module, mapping: { ...mapping, hidden: ['Timeout'] } })).rejects.toThrow('hides Timeout');
});
