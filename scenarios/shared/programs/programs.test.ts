import { describe, expect, it } from 'vitest';
import { faults } from '../../../faults/index.js';
import { caseCode } from '../../../runner/cases/case-code.js';
import { draw } from '../../../runner/cases/draw.js';
import { wrongInWorkload } from '../../../runner/cases/workload-check.js';
import type { Case, Operation } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { simulate } from '../../../src/sim/simulate.js';
import { bugs } from '../../bugs/index.js';
import { generatedActors } from '../../actors/generated-actors.js';
import { largeState } from '../../actors/large-state.js';
import { phantomList } from '../../actors/phantom-list.js';
import { PROGRAM_OPERATION_KINDS } from './operation-kinds.js';
import { upgradedOperation } from '../../../runner/stored/kelpie.js';
import { loadEditedBuiltIn } from '../../../runner/cases/built-in.js';
import { find } from '../../../runner/cases/catalogue.js';

const drawn = (seed: number, scenario: Scenario = generatedActors): Case => draw(seed, scenario, { faults, profile: 'none' });

function caseOf(operations: readonly object[], scenario: Scenario = generatedActors): Case {
  const slotted = operations.map((one, index) => ({ op: `o${index}`, client: 1, atMicros: index * 500_000, ...one }) as Operation);
  const run = drawn(0, scenario);
  const network = { ...run.network, latencyMicrosMin: 2_000, latencyMicrosMax: 2_000, tailOneIn: 0, jitterMicros: 0, bytesPerSecond: 0 };
  return { ...run, network, knobs: {}, workload: { nodes: 1, clients: 1, operations: slotted } };
}

const call = (steps: readonly object[], more = {}) => ({
  kind: 'call',
  actor: 'plain:a',
  operation: 'run',
  steps,
  argument: null,
  ...more,
});

async function outcomeOf(run: Case, scenario: Scenario = generatedActors): Promise<string> {
  const { verdict, violations } = (await simulate(run, { scenario, faults })).run;
  return violations[0]?.invariant ?? verdict;
}

describe('generated programs', () => {
  const operations = Array.from({ length: 40 }, (_, seed) => drawn(seed).workload.operations);

  it('use every step within 40 seeds, and no seed uses all', () => {
    const stepsOf = (value: unknown) => new Set(JSON.stringify(value).match(/"do":"[^"]+"/g));
    expect(stepsOf(operations).size).toBe(27);
    expect(operations.filter((ofSeed) => stepsOf(ofSeed).size === 27)).toEqual([]);
  });

  it('are valid in a saved case, as are their simpler forms', () => {
    const all = operations.slice(0, 5).flat();
    const simpler = all.flatMap((operation) => [...PROGRAM_OPERATION_KINDS[operation.kind].shrink(operation)]);
    expect(simpler.length).toBeGreaterThan(all.length);
    expect(
      [...operations.flat(), ...simpler].flatMap((operation) => PROGRAM_OPERATION_KINDS[operation.kind].check(operation) ?? []),
    ).toEqual([]);
  });

  it('exceed a page of keys, the limits of reminders and calls, and a batch of actors in a few seeds', { tags: 'slow' }, () => {
    const workloads = Array.from({ length: 300 }, (_, seed) => drawn(seed).workload);
    const longest = (kind) =>
      Math.max(...workloads.flatMap((one) => one.operations.map(({ steps }) => (steps?.[0]?.do === kind && steps[0].times) || 0)));
    expect(longest('kv.set')).toBeGreaterThan(1_000);
    expect(longest('reminders.set')).toBeGreaterThan(100);
    expect(longest('call')).toBeGreaterThan(1_000);
    const crowded = workloads.filter((one) => one.operations.length > 250);
    expect(crowded.length).toBeGreaterThan(0);
    expect(crowded.length).toBeLessThan(10);
    expect(crowded.map(generatedActors.optionsFor)).toEqual(crowded.map(() => ({ timeInCallbacks: false })));
  });

  it('get a recorded result again', async () => {
    const run = caseOf([
      call([
        { do: 'record', name: 'pay', value: 1 },
        { do: 'throw', what: 'overloaded', runs: 1 },
      ]),
    ]);
    const result = await simulate(run, { scenario: generatedActors, faults, record: true });
    expect(result.run.violations).toEqual([]);
    const [first, ...later] = result.trace.flatMap(({ body }) => (body.type === 'program.recorded' ? body.seen : []));
    expect(later).toEqual([first]);
  });

  it('pass with a deadline of 0, to which shrinking takes them', async () => {
    expect(await outcomeOf(caseOf([call([], { deadlineMicros: 0 }), call([], { deadlineMicros: 0, from: 'n1' })]))).toBe('pass');
  });

  it('name the place of a mistake in a saved case', { tags: 'slow' }, () => {
    expect(wrongInWorkload(caseOf([call([{ do: 'sleep', micros: 'long' }])]), generatedActors)).toMatch(
      /^workload\.operations\.0 is wrong at steps\.0\.micros/,
    );
  });

  it('are printed as code', () => {
    const inner = {
      do: 'call',
      actor: 'bare:a',
      operation: 'run',
      argument: 1,
      typed: true,
      awaits: 'never',
      steps: [{ do: 'throw', what: 'error' }],
    };
    expect(caseCode(caseOf([call([{ do: 'kv.get', key: 'k', catches: true }, inner], { requestId: 'x' })]), generatedActors)).toBe(`
The case as code:
  // c1, at 0.000000 s
  client.call(actorRef('plain', 'a'), 'run', null, { requestId: "x" });
    plain:a runs {
      try { await ctx.kv.get("k"); } catch {}
      void ctx.actor('bare', 'a').run(1).catch(() => {});
        bare:a runs {
          throw new TypeError();
        }
    }
`);
  });
});

describe('bugs of the runtime that the model has shown', () => {
  const set = { do: 'kv.set', key: 'a', value: 1 };
  const twice = call([set], { requestId: 'x', from: 'n1', scribbles: true, atMicros: 0 });

  it.each([
    ['list-beside-write', [call([set]), call([{ do: 'kv.list', prefix: '', awaits: 'at-end' }, set])]],
    ['shared-result', [twice, twice]],
  ])('%s', async (id, operations) => {
    const { scenarios } = await loadEditedBuiltIn(find('bug', bugs, id).edits);
    expect(await outcomeOf(caseOf(operations))).toBe('pass');
    expect(await outcomeOf(caseOf(operations), find('scenario', scenarios, generatedActors.id))).toBe('actors-follow-the-model');
  });

  it('a call that is refused as overloaded keeps its number, so that the next attempt recognizes the later ones', async () => {
    const to = (actor: string, steps: readonly object[], more: object) => ({
      do: 'call',
      actor,
      operation: 'run',
      argument: null,
      steps,
      ...more,
    });
    const append = [{ do: 'state.append', value: 1, how: 'in-place' }];
    const steps = [
      to('bare:a', append, { catches: true }),
      { do: 'sleep', micros: 1_500_000 },
      to('bare:a', append, {}),
      { do: 'throw', what: 'error' },
    ];
    const slow = call([to('plain:b', [{ do: 'sleep', micros: 1_000_000 }], { awaits: 'never' })]);
    const run = caseOf([slow, call(steps, { requestId: 'x' }), call(steps, { requestId: 'x', atMicros: 3_000_000 })]);
    expect(await outcomeOf({ ...run, knobs: { callsInFlight: 1 } })).toBe('pass');
  });
});

it('the model accepts a reminder that comes due after two hooks have called each other', async () => {
  const hook = (actor: string, name: string, calls: string) => ({
    kind: 'hook',
    actor,
    hook: name,
    atMicros: 0,
    steps: [{ do: 'call', actor: calls, operation: 'run', steps: [], argument: null }],
  });
  const remind = call([{ do: 'reminders.set', name: 'r1', afterMicros: 0, steps: [], value: null }], {
    actor: 'plain:c',
    atMicros: 1_767_739,
  });
  const run = caseOf([hook('plain:c', 'onDeactivate', 'checked:b'), remind, hook('checked:b', 'onActivate', 'plain:c')]);
  const knobs = { idleMicros: 300_000, invocationMicros: 10_000_000, reminderPollMicros: 300_000 };
  const network = { ...run.network, latencyMicrosMin: 95, latencyMicrosMax: 136, jitterMicros: 42 };
  const timed = {
    ...run,
    seed: 5_098,
    strategy: { kind: 'fifo' },
    quantumMicros: 1,
    clockReadMicros: 0,
    chaosMicros: 2_591_286,
    network,
    knobs,
  };
  const result = await simulate(timed, { scenario: generatedActors, faults, record: true });
  const types = result.trace.map(({ body }) => body.type);
  expect(types.filter((type) => type === 'reminder.fire' || type === 'reminder.fail')).toEqual(['reminder.fire']);
  expect(result.run.violations).toEqual([]);
});

it.each([
  [phantomList, { kind: 'rearrange', shelf: 's1', puts: ['i1', 'i2'], takes: ['i1'], spoils: false }, 'item/i2'],
  [largeState, { kind: 'change', archive: 'a1', clears: true, values: { k1: 100_001, k2: null }, state: 10, resultBytes: 0 }, 'k1'],
])('$id runs the operations of stored cases', { tags: 'slow' }, async (scenario, operation, key) => {
  const run = caseOf(
    [upgradedOperation(scenario.id, { op: 'c1-1', client: 1, atMicros: 0, ...operation, deadlineMicros: 4_000_000 })],
    scenario,
  );
  expect(wrongInWorkload(run, scenario)).toBeUndefined();
  const result = await simulate(run, { scenario, faults, record: true });
  expect(result.run.verdict).toBe('pass');
  expect(result.trace.findLast(({ body }) => body.type === 'audit.actor' && body.values.length > 0)?.body.values).toMatchObject([{ key }]);
});
