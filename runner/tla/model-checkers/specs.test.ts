/** Checks every configuration under `specs/` with the embedded engine, and compares it with TLC. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { fullUnless } from '../../../src/fixtures/effort.js';
import { embeddedChecker } from './embedded.js';
import { cachedGraph, packagedGraphs } from './graph-cache.js';
import { encodeGraph } from './graph-file.js';
import type { GraphExplorer } from './model-checker.js';
import { readSpecs, type Spec, type SpecConfig } from './spec-catalogue.js';
import { resultOfTlc, UNHURRIED } from '../../fixtures/recorded-tlc.js';

const specs = readSpecs();

/** The invariants and bugs that each module must have at least. */
const REQUIRED: Readonly<Record<string, { readonly invariants: readonly string[]; readonly bugs: readonly string[] }>> = {
  KelpieWAL: {
    invariants: [
      'Durability',
      'Idempotency',
      'AtomicVisibility',
      'RecoveryCompleteness',
      'StatusConsistency',
      'NoZombieComplete',
      'Monotonicity',
    ],
    bugs: ['DuplicateIdempotency', 'ReusedId', 'PrematureComplete', 'PartialRecovery', 'NoReplay'],
  },
  KelpieActorState: {
    invariants: ['RollbackCorrectness', 'TransactionAtomicity', 'StateConsistency', 'BufferEmptyWhenIdle', 'NoPartialState'],
    bugs: ['StateOnlyCommit', 'NoRollback', 'WriteThrough', 'DeactivateHeals'],
  },
  KelpieSingleActivation: {
    invariants: ['SingleActivation', 'ConsistentHolder', 'PlacementConsistency', 'LeaseValidityIfActive', 'NoZombieWrite'],
    bugs: ['RacyClaim', 'RacyLeaseExpiry', 'NoFencing', 'BlindRelease'],
  },
  KelpieLease: {
    invariants: ['LeaseUniqueness', 'RenewalRequiresOwnership', 'FencingTokenMonotonic', 'GracePeriodRespected'],
    bugs: ['AcquireWithoutCheck', 'SplitRenewal'],
  },
  KelpieRegistry: {
    invariants: ['CapacityBounds', 'CapacityConsistency', 'HeartbeatStatusSync', 'LeaseExclusivity', 'PlacementConsistency'],
    bugs: ['RacyRegister', 'RacyHeartbeat', 'CapacityLeak'],
  },
  KelpieFDBTransaction: {
    invariants: ['SerializableIsolation', 'ConflictDetection', 'AtomicCommit', 'ReadYourWrites', 'SnapshotReads'],
    bugs: ['NoConflictCheck', 'BlindRetry'],
  },
  KelpieActorLifecycle: {
    invariants: ['LifecycleOrdering', 'GracefulDeactivation', 'NoResurrection', 'IdleTimeoutRespected'],
    bugs: ['DeactivateWithPending', 'InvokeWhileDeactivating'],
  },
  KelpieMigration: {
    invariants: ['MigrationAtomicity', 'SingleActivationDuringMigration', 'NoStateLoss', 'MigrationRollback'],
    bugs: ['ActivateBeforeMove', 'SkipTransfer', 'NoAbort'],
  },
  KelpieClusterMembership: {
    invariants: ['NoSplitBrain', 'JoinAtomicity', 'MembershipConsistency', 'TermMonotonic'],
    bugs: ['ElectWithoutQuorum', 'SplitElectionTransaction'],
  },
  KelpieCheckpoint: {
    invariants: ['CheckpointAtomicity', 'StateConsistency', 'SequenceGapFree'],
    bugs: ['SequenceFirst', 'SplitCheckpoint'],
  },
  KelpieReminders: {
    invariants: ['NoLostReminder', 'EffectOnce', 'NoRevival'],
    bugs: ['SplitEnd', 'Unchecked', 'LostOnMove'],
  },
  KelpieSandbox: {
    invariants: ['SandboxStateConsistency', 'ConfigurationAtomicity'],
    bugs: ['CheckThenAct'],
  },
  KelpieAgentService: {
    invariants: ['DurableOnSuccess', 'ReadAfterWrite', 'IdempotencyGuarantee', 'ExactlyOnceExecution'],
    bugs: ['AckBeforePersist', 'VolatileIdempotency'],
  },
};

const noExploration: GraphExplorer = {
  name: 'embedded',
  check: () => Promise.reject(new Error('a graph is asked for, not a check')),
  graph: ({ module }) => Promise.reject(new Error(`specs/graphs/ has no graph of ${module}; run npm run generate -- graphs`)),
};

const STATES_MIN = 20;
const STATES_MAX = 100_000;
/** The embedded engine takes minutes for them. CI checks their packaged graphs and TLC's results, both stored under a digest of the spec. */
const LARGE = ['KelpieClusterMembership', 'KelpieLease', 'KelpieRegistry'];

/** The constant `Bug` of a configuration, and its other constants. */
function constantsOf({ parsed }: SpecConfig): { readonly others: readonly string[]; readonly bug: string | undefined } {
  const isBug = (line: string): boolean => line.startsWith('Bug = ');
  return {
    others: parsed.constants.filter((line) => !isBug(line)),
    bug: parsed.constants.find(isBug)?.slice('Bug = '.length).replaceAll('"', ''),
  };
}

/** The bugs that a module can switch on: `Bug = "X"`, `Bug # "X"`, `Bug \in {"X", "Y"}`. */
function switchesOf({ source }: Spec): Set<string> {
  const text = source.replaceAll(/\\\*.*$/gm, '');
  const single = [...text.matchAll(/\bBug [=#] "(\w+)"/g)].map(([, name = '']) => name);
  const several = [...text.matchAll(/\bBug \\in \{([^}]*)\}/g)].flatMap(([, names = '']) =>
    [...names.matchAll(/"(\w+)"/g)].map(([, name = '']) => name),
  );
  return new Set([...single, ...several]);
}

/** The number of states on the longest shortest path from an initial state. */
function depthOf(graph): number {
  const depths = new Map<number, number>(graph.initial.map((state) => [state, 1]));
  for (const [state, depth] of depths) {
    for (let step = graph.firstStep(state); step < graph.endStep(state); step++)
      if (!depths.has(graph.targetOf(step))) depths.set(graph.targetOf(step), depth + 1);
  }
  return [...depths.values()].at(-1);
}

test('every required module exists', () => {
  expect(specs.map(({ module }) => module)).toEqual(expect.arrayContaining(Object.keys(REQUIRED)));
});

describe.each(specs.map((spec) => ({ spec, module: spec.module })))('$module', ({ spec, module }) => {
  const { good, bugs, liveness } = spec;
  const exploring = { tags: fullUnless(!LARGE.includes(module)) };
  const packagedGraph = () => cachedGraph(good.model, { folder: packagedGraphs(), checker: noExploration });

  describe('its files', () => {
    test('are in the folder of its name', () => {
      const words = module.replace(/^Kelpie/, '').replaceAll(/([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])/g, '$1$3-$2$4');
      expect(spec.folder).toBe(words.toLowerCase());
    });

    test('have the required invariants and bugs', () => {
      const required = REQUIRED[module] ?? { invariants: [], bugs: [] };
      expect(good.parsed.invariants).toEqual(expect.arrayContaining(['TypeOK', ...required.invariants]));
      expect(bugs.map(({ variant }) => variant)).toEqual(expect.arrayContaining([...required.bugs]));
    });

    test('violate every invariant with some bug', () => {
      const violated = new Set(bugs.map(({ parsed }) => parsed.expects));
      expect(violated).toEqual(new Set(good.parsed.invariants.filter((name) => name !== 'TypeOK')));
      for (const { parsed } of bugs) expect(parsed.invariants).toEqual(['TypeOK', parsed.expects]);
    });

    test('have a configuration for every bug, which differs from the main one only in that', () => {
      const { others, bug } = constantsOf(good);
      expect(bug).toBe('None');
      for (const config of bugs) expect(constantsOf(config).others, config.name).toEqual(others);
      expect(new Set(bugs.map((config) => constantsOf(config).bug))).toEqual(switchesOf(spec));
    });

    test('have the action Crash', () => expect(spec.source).toMatch(/^Crash(\(\w+\))? ==/m));

    test('check temporal properties under fairness', () => {
      expect(liveness).not.toEqual([]);
      for (const { parsed } of liveness) expect(parsed).toMatchObject({ specification: 'LiveSpec', invariants: [] });
    });
  });

  test('holds, is finite and small, and takes every action', async (context) => {
    // The graph exists only if every invariant holds and there is no deadlock.
    const graph = await packagedGraph();
    expect(graph.size).toBeGreaterThanOrEqual(STATES_MIN);
    expect(graph.size).toBeLessThanOrEqual(STATES_MAX);
    const taken = new Set<string | undefined>();
    for (let step = 0; step < graph.steps; step++) taken.add(graph.actions[graph.actionOf(step)]?.name);
    expect(taken).toEqual(new Set(graph.actions.map(({ name }) => name)));
    expect(await resultOfTlc(good.model, context)).toMatchObject({ verdict: 'holds', distinctStates: graph.size, depth: depthOf(graph) });
  });

  test('has the packaged graph', exploring, async () => {
    const explored = encodeGraph(await embeddedChecker.graph(good.model, UNHURRIED));
    expect(encodeGraph(await packagedGraph()).equals(explored), 'specs/graphs/ is old; run npm run generate -- graphs').toBe(true);
  });

  describe.each(bugs.map(({ model, variant, parsed }) => [variant, parsed.expects, model] as const))(
    '%s violates %s',
    (_bug, invariant, model) => {
      test('in TLC', async (context) => {
        expect(await resultOfTlc(model, context)).toMatchObject({ verdict: 'violated', invariant, namesActions: true });
      });

      test('in the embedded engine, at the same depth', exploring, async (context) => {
        const embedded = await embeddedChecker.check(model, UNHURRIED);
        expect(embedded).toMatchObject({ verdict: 'violated', invariant });
        expect(embedded.trace.slice(1).every(({ action }) => action !== null)).toBe(true);
        expect(await resultOfTlc(model, context)).toMatchObject({ depth: embedded.depth });
      });
    },
  );

  test.for(liveness.map((config) => ({ config, name: config.variant, properties: config.parsed.properties.join(', ') })))(
    'liveness $name: $properties',
    async ({ config }, context) => expect(await resultOfTlc(config.model, context)).toMatchObject({ verdict: 'holds' }),
  );
});

test('NoSplitBrain notices a rule by which each voter alone is a majority', async () => {
  const model = specs.find(({ module }) => module === 'KelpieClusterMembership')?.good.model;
  const source = model?.source.replace(/^Majority\(n\) == .*$/m, 'Majority(n) == n \\in Voters') ?? '';
  expect(source).not.toBe(model?.source);
  expect(await embeddedChecker.check({ module: '', configName: '', config: '', ...model, source }, { traceless: true })).toMatchObject({
    verdict: 'violated',
    invariant: 'NoSplitBrain',
  });
});
