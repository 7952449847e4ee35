/** Defects of the kinds that give right answers, or that a safeguard hides, are planted in real runs. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { faults } from '../faults/index.js';
import { find } from '../runner/cases/catalogue.js';
import { draw, type DrawOptions } from '../runner/cases/draw.js';
import { fullOnly } from '../src/fixtures/effort.js';
import { PLACEMENT_STRATEGIES } from '../src/kelpie/settings/config.js';
import { KelpieError } from '../src/kelpie/values/errors.js';
import { StoreView } from '../src/kelpie/storage/kv.js';
import { DatabaseError, databaseErrorCode, type ProgramEvent } from '../src/core/ports.js';
import type { Violation } from '../src/core/run.js';
import { simulate } from '../src/sim/simulate.js';
import { scenarios } from './index.js';
import type { Scenario } from '../src/core/scenario.js';
import * as commits from '../src/kelpie/storage/commit.js';
import * as intakes from '../src/kelpie/calls/intake.js';
import * as keyValues from '../src/kelpie/storage/kv.js';
import * as leaseJudges from '../src/kelpie/ownership/lease-judge.js';
import * as memories from '../src/kelpie/actor/actor-memory.js';
import * as migrationSteps from '../src/kelpie/migration/migration-steps.js';
import * as moves from '../src/kelpie/migration/move.js';
import * as placements from '../src/kelpie/ownership/placement.js';
import * as store from '../src/kelpie/storage/store.js';
import { addHooks, replace } from '../src/kelpie/fixtures/replace.js';
import { readFence } from '../src/kelpie/storage/fence.js';

const SEEDS_MAX = 60;
const NONE = { profile: 'none' } as const;
const named = (id: string) => find('scenario', scenarios, id);
const only = (...ids: string[]) => ({ only: ids });

async function firstViolation(scenario: Scenario, options: Partial<DrawOptions>): Promise<Violation | undefined> {
  for (let seed = 0; seed < SEEDS_MAX; seed++) {
    const { run } = await simulate(draw(seed, scenario, { faults, ...options }), { scenario, faults });
    if (run.violations.length > 0) return run.violations[0];
  }
  return undefined;
}

/** Its nodes emit changed events. */
function reporting(id: string, changed: (event: ProgramEvent & Record<string, unknown>) => ProgramEvent): Scenario {
  const scenario = named(id);
  return {
    ...scenario,
    serve(platform, stage) {
      const emit = (event: ProgramEvent): void => platform.tracer.emit(changed(event));
      return scenario.serve({ ...platform, tracer: { ...platform.tracer, emit } }, stage);
    },
  };
}

/** Its nodes report another value than they obey. */
const ignoring = (id: string, setting: string, factor: number): Scenario =>
  reporting(id, (event) => {
    const settings = event['settings'] as Record<string, number> | undefined;
    const value = settings?.[setting];
    return value === undefined ? event : { ...event, settings: { ...settings, [setting]: value * factor } };
  });

test.each([
  ['invocationMicros', 1 / 4, 'slow-calls', NONE],
  ...fullOnly(
    ['forwardMicros', 1 / 4, 'forwarding', only('crash/kill', 'network/isolate')],
    ['idleMicros', 4, 'idle-deactivation', NONE],
    ['drainMicros', 4, 'shutdown-restart', {}],
    ['suspectMicros', 4, 'placement', only('network/isolate', 'crash/kill')],
    ['heartbeatMicros', 2, 'heartbeat-failover', only('crash/kill')],
    ['heartbeatsMissedSuspect', 2, 'heartbeat-failover', only('crash/kill')],
    ['agents.keptMicros', 2, 'retention', NONE],
    ['agents.takeOverMicros', 2, 'retention', only('crash/late-return', 'crash/kill-after-write')],
    ['agents.peerTries', 1 / 4, 'agent-loop', {}],
    ['mailbox', 1 / 2, 'backpressure', NONE],
    ['mailbox', 2, 'backpressure', NONE],
  ),
])('a node that ignores %s, by a factor of %d, fails %s', async (setting, factor, id, options) => {
  expect((await firstViolation(ignoring(id, setting, factor), options))?.seen).toContain(`it ignores ${setting}`);
});

test('a node that ignores nodeListMicros fails, where the difference exceeds the margin', { tags: 'full' }, async () => {
  const scenario = ignoring('placement', 'nodeListMicros', 1 / 4);
  const knobs = { ...scenario.knobs, nodeListMicros: { min: 2_000_000, max: 2_000_000, normal: 2_000_000 } };
  expect((await firstViolation({ ...scenario, knobs }, NONE))?.seen).toContain('it ignores nodeListMicros');
});

test.each(['leaseGraceMicros', 'leaseSkewMicros'])('a node that serves through half of %s fails an assertion', async (setting) => {
  replace(leaseJudges, 'termEnd', (termEnd) => (startMicros, config) => termEnd(startMicros, config) + config[setting] / 2);
  const violation = await firstViolation(named('lease-handover'), NONE);
  expect(violation).toMatchObject({ invariant: 'assertions-hold', expected: expect.stringContaining('the grace period and the skew') });
});

test.each([
  ['forward', 'hops', 'forwarding', {}],
  ['call.start', 'depth', 'forwarding', NONE],
  ['invoke.start', 'tries', 'ledger', only('database/conflict')],
])('a node whose counter in %s stays at 1 (%s) fails %s', { tags: 'full' }, async (type, field, id, options) => {
  const scenario = reporting(id, (event) => (event.type === type ? { ...event, [field]: 1 } : event));
  expect(await firstViolation(scenario, options)).toMatchObject({ invariant: 'counters-are-true' });
});

describe('while faults are active, a node fails', () => {
  const conflicts = only('database/conflict');

  test('if it pauses for 15 s after a conflict', { tags: 'full' }, async () => {
    replace(commits, 'commitWrites', (commitWrites) => async (runtime, ...rest) => {
      const result = await commitWrites(runtime, ...rest);
      if (result.kind === 'conflict') await runtime.platform.clock.sleep(15_000_000);
      return result;
    });
    expect(await firstViolation(named('ledger'), conflicts)).toMatchObject({ invariant: 'waits-end-under-faults' });
  });

  test('if it takes a conflict for an unknown result', { tags: 'full' }, async () => {
    replace(commits, 'commitWrites', (commitWrites) => async (...given) => {
      const result = await commitWrites(...given);
      return result.kind === 'conflict'
        ? { kind: 'unknown', error: new DatabaseError(databaseErrorCode.commitUnknownResult, 'doubted') }
        : result;
    });
    expect(await firstViolation(named('ledger'), conflicts)).toMatchObject({ invariant: 'failures-have-a-cause' });
  });
});

test('a node that replaces the transaction of a call at once fails', { tags: 'full' }, async () => {
  replace(
    keyValues,
    'InvocationKv',
    (InvocationKv) =>
      class extends InvocationKv {
        constructor(runtime, held, view, check) {
          Object.defineProperty(view, 'isRenewed', { value: true });
          super(runtime, held, new StoreView(runtime), check);
        }
      },
  );
  expect((await firstViolation(named('kv-state-atomicity'), NONE))?.seen).toContain('it ignores storeMicros');
});

describe('a node that leaves something behind', () => {
  test('with each call fails at the end of the run', { tags: 'full' }, async () => {
    replace(
      intakes,
      'Admission',
      (Admission) =>
        class extends Admission {
          override leave() {}
        },
    );
    expect(await firstViolation(named('placement'), NONE)).toMatchObject({ invariant: 'memory-returns' });
  });

  test('and so loses places fails at its first needless refusal', { tags: 'full' }, async () => {
    replace(
      intakes,
      'Intake',
      (Intake) =>
        class extends Intake {
          constructor(max) {
            super(max - 1);
          }
        },
    );
    expect(await firstViolation(named('backpressure'), NONE)).toMatchObject({ invariant: 'counts-match-settings' });
  });
});

describe('a node whose answers are right fails', () => {
  test('if it trusts none of its commits', { tags: 'full' }, async () => {
    replace(commits, 'commitWrites', (commitWrites) => async (...given) => {
      const result = await commitWrites(...given);
      return result.kind === 'done'
        ? { kind: 'unknown', error: new DatabaseError(databaseErrorCode.commitUnknownResult, 'doubted') }
        : result;
    });
    expect(await firstViolation(named('ledger'), NONE)).toMatchObject({ invariant: 'failures-have-a-cause' });
  });

  const slowed =
    (step) =>
    (runtime, ...rest) =>
      runtime.platform.clock.sleep(1_000_000).then(() => step(runtime, ...rest));
  const slowRelease = (inTransaction) => (runtime, what, body) =>
    (what.startsWith('release of') ? slowed(inTransaction) : inTransaction)(runtime, what, body);

  test.each([
    ['load', 'migration', () => replace(memories, 'loadActor', slowed)],
    ['release', 'idle-deactivation', () => replace(store, 'inTransaction', slowRelease)],
    ['move', 'migration', () => replace(moves, 'movePlacement', slowed)],
  ])('if its %s waits for a second', { tags: 'full' }, async (_, id, plant) => {
    plant();
    expect(await firstViolation(named(id), NONE)).toMatchObject({ invariant: 'steps-are-prompt' });
  });

  test('if it moves no actor', { tags: 'full' }, async () => {
    replace(
      migrationSteps,
      'migrate',
      (migrate) => (steps) => migrate({ ...steps, prepare: () => Promise.reject(new KelpieError('overloaded', 'the target is busy')) }),
    );
    expect(await firstViolation(named('migration'), NONE)).toMatchObject({ invariant: 'failures-have-a-cause' });
  });

  test('if only the commit of a repeated call looks for its outcome', { tags: 'full' }, async () => {
    // `commitWrites` is in the same module, so it keeps the original.
    replace(commits, 'readOutcome', () => () => Promise.resolve(undefined));
    const scenario = named('ledger');
    // A finished operation that runs again may repeat an effect first.
    const invariants = scenario.invariants.filter(({ id }) => id !== 'effects-happen-once');
    const violation = await firstViolation({ ...scenario, invariants }, only('network/loss'));
    expect(violation).toMatchObject({ invariant: 'served-calls-do-not-run-again' });
  });

  test('if it keeps every actor, although its placement is round-robin', { tags: 'full' }, async () => {
    replace(placements, 'placementStrategies', (strategies) => ({ ...strategies, 'round-robin': ({ self }) => self }));
    const scenario = named('kelpie-cluster');
    const placement = PLACEMENT_STRATEGIES.indexOf('round-robin');
    const knobs = { ...scenario.knobs, placement: { min: placement, max: placement, normal: placement } };
    expect(await firstViolation({ ...scenario, knobs }, NONE)).toMatchObject({ invariant: 'placement-follows-its-strategy' });
  });
});

describe('a broken safeguard shows when another one is off', () => {
  const pauses = only('cluster/lease-expiry-in-pause');

  test('a fence that refuses nothing, without the check of the lease', { tags: 'full' }, async () => {
    addHooks({ fence: (transaction, held) => readFence(transaction, held).then(() => undefined) });
    expect(await firstViolation(named('without-lease-check'), pauses)).toBeDefined();
  });

  test('a fence that causes no conflict, without the other conflicts', { tags: 'full' }, async () => {
    addHooks({ fence: (transaction, held) => readFence(transaction.snapshot, held) });
    expect(await firstViolation(named('without-conflicts'), only())).toBeDefined();
  });

  test('a lease that never ends lets a deposed node write, without the fence', { tags: 'full' }, async () => {
    addHooks({ termEnd: (startMicros) => startMicros + 3_600_000_000 });
    const scenario = named('without-fence');
    const invariants = scenario.invariants.filter(({ id }) => id === 'no-zombie-write');
    expect(await firstViolation({ ...scenario, invariants }, pauses)).toBeDefined();
  });
});
