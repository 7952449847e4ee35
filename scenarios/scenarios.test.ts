/**
 * The contract of the catalogue, checked for every scenario: its cases are valid, its first seeds pass, and the faults that it offers can
 * fire.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import type { Case, Run } from '../src/core/run.js';
import type { Capability } from '../src/core/seams.js';
import { fullUnless } from '../src/fixtures/effort.js';
import { simulate } from '../src/sim/simulate.js';
import { canonical } from '../src/core/trace.js';
import { scenarios } from './index.js';
import { type Scenario, serverIds } from '../src/core/scenario.js';

const SEEDS = 12;
/** A run of `kelpie-cluster` or of a busy cluster takes much longer than one of the others. */
const SEEDS_OF_KELPIE_CLUSTER = 6;
const SEEDS_REPEATED = 3;
const SEEDS_DRAWN = 20;
const SEEDS_OF_CAPABILITY_MAX = 6;
const TIMEOUT_MS = 120_000;

/** The coverage goals that the first seeds must reach. The other goals need more seeds; the storm of CI must reach each. */
const COMMON_GOALS: Readonly<Record<string, readonly string[]>> = {
  'actor-lifecycle': ['actor deactivated for idleness', 'writes rolled back', 'actor activated without a state'],
  'agent-calls': ['agent asked another one', 'chain of agents refused', 'agent asked that was not there'],
  'agent-crud': ['agent made again after it was deleted', 'agent looked for in vain', 'actor deactivated for idleness'],
  'agent-durability': ['commit conflicted'],
  'agent-idempotency': ['idempotency key found', 'idempotency key used for another request'],
  'agent-loop': ['tool called', 'idempotency key of a message under way'],
  'aimed-crashes': [
    'target died between move and start',
    'message taken over by another node',
    'step given back by a node that stops',
    'idempotency key found after its node had died',
    'clock of reminders set by a wall clock',
    'actor claimed by a later life of its node',
    'sandbox of a failed member freed',
  ],
  backpressure: ['call refused as overloaded', 'call accepted as the last that may wait'],
  'checkpoint-restore': ['checkpoint damaged and an older one taken'],
  'cluster-sandboxes': [],
  composed: [],
  'crowded-node': ['many actors claimed in one transaction', 'many actors of a failed member freed in one transaction'],
  'failing-commits': ['indeterminate commit found lost'],
  'failing-links': [],
  'failing-nodes': ['calls abandoned by a stopping node'],
  'large-state': ['result rejected for its size'],
  'mixed-nodes': ['migration to a full node'],
  'wal-model': ['pending entries copied by a cleanup', 'torn end of the log cut'],
  'false-suspicions': ['node deposed while it ran'],
  'fast-failover-cluster': [],
  forwarding: [
    'call forwarded',
    'repeated request joined to the one under way',
    'call back into the chain rejected',
    'client left without knowing',
  ],
  'generated-actors': ['writes rolled back', 'code that hangs given up', 'field stripped by a schema', 'reminder failed twice'],
  'generated-agents': ['tool called', 'idempotency key found'],
  'generated-operators': [],
  'generated-faults': ['invocation tried again', 'call between actors repeated'],
  'heartbeat-failover': ['member suspected', 'suspected member trusted again', 'member failed', 'failover brought to its end'],
  'idle-deactivation': ['actor deactivated for idleness'],
  'kelpie-cluster': [
    'claim lost to another node',
    'writes rolled back',
    'actor deactivated for idleness',
    'call forwarded',
    'node let in by a member',
    'tool called',
    'agent created',
    'agent changed',
    'message answered',
  ],
  'kv-state-atomicity': ['writes rolled back'],
  'lease-handover': [],
  ledger: ['repeated request joined to the one under way', 'client left without knowing', 'call of an actor failed'],
  'long-pauses': ['pending operation carried to a newer segment'],
  'membership-churn': ['node let in by a member', 'member failed', 'primary elected again'],
  'memory-tiers': ['writes rolled back', 'actor deactivated for idleness', 'more than three keys written in one invocation'],
  migration: ['actor moved'],
  'ordinary-days': ['member left in order'],
  'phantom-list': ['list met a limit', 'list of nothing', 'writes rolled back'],
  placement: [
    'claim sent elsewhere by placement',
    'node asked to claim an actor',
    'node asked to claim an actor did not answer',
    'claim lost to another node',
  ],
  'registry-capacity': ['claim refused for capacity'],
  reminders: [
    'reminder fired on another node than it was set on',
    'reminder that had failed, fired',
    'reminder replaced before it fired',
    'reminder cancelled before it fired',
  ],
  'replaced-nodes': ['cluster taken over from members that are gone', 'member left in order'],
  retention: ['expired outcomes deleted', 'keys of a deleted agent forgotten', 'journal cleaned up'],
  'sandbox-pools': ['sandbox used again by its actor', 'sandbox ended for another actor'],
  'shutdown-restart': [],
  'single-activation-race': ['claim lost to another node', 'call forwarded'],
  'slow-calls': ['call stopped before its code ended', 'commit after the transaction of its reads became too old'],
  'slow-reminders': ['reminder that had failed, fired'],
  'snapshot-disks': ['suspended sandbox restored from the disk'],
  'split-brain': [],
  'steady-load': [],
  'stuck-commits': ['actor taken over from a holder that was gone'],
  teleport: ['actor moved', 'sandbox ended for a teleport'],
  'damaged-snapshots': ['writes rolled back'],
  'database-outages': [],
  'torn-checkpoints': [],
  'two-kills': ['innocent call suspected', 'suspected call served later'],
  'wal-recovery': [],
  'without-conflicts': [],
  'without-fence': [],
  'without-lease-check': [],
  'wrong-clocks': ['lease given up in time by its holder'],
  'zombie-owner': [],
  'cyclic-hooks': [],
  'damaged-records': [],
  'fatal-calls': [],
  'full-store': [],
  'kept-times': [],
  'lost-members': [],
  'lost-minority': [],
  'mistaken-code': [],
  'malformed-messages': [],
  'quiet-cluster': [],
  'reached-limits': [],
  'repeated-calls': [],
  'repeated-messages': [],
  'uncertain-commits': [],
  'unreliable-peers': [],
  'wrong-deployments': [],
};

const seeds = (count: number): number[] => Array.from({ length: count }, (_, seed) => seed);
const runOf = async (run: Case, scenario: Scenario): Promise<Run> => (await simulate(run, { scenario, faults })).run;
const drawn = (seed: number, scenario: Scenario): Case => draw(seed, scenario, { faults });

describe.each(scenarios.map((scenario) => [scenario.id, scenario] as const))('%s', (id, scenario) => {
  const sampled = { tags: fullUnless(id === 'actor-lifecycle'), timeout: TIMEOUT_MS };

  it('draws equal plain data for equal seeds, with unique operations', sampled, () => {
    const cases = seeds(SEEDS_DRAWN).map((seed) => drawn(seed, scenario));
    for (const [seed, one] of cases.entries()) {
      expect(drawn(seed, scenario)).toEqual(one);
      expect(JSON.parse(canonical(one))).toEqual(one);
      const { operations, clients } = one.workload;
      expect(operations.length).toBeGreaterThan(0);
      // A generated request has an idempotency key instead of an id, and repeats it on purpose.
      const ids = operations.filter((operation) => !('request' in operation)).map(({ op }) => op);
      expect(new Set(ids).size).toBe(ids.length);
      for (const { client, atMicros } of operations) {
        expect(client >= 1 && client <= clients && atMicros >= 0 && atMicros < one.chaosMicros * (one.rounds ?? 1)).toBe(true);
      }
      expect(scenario.budget(one.workload, one.chaosMicros)).toMatchObject({
        nodes: serverIds(one.workload),
        chaosMicros: one.chaosMicros,
      });
    }
    expect(new Set(cases.map((one) => canonical(one.workload))).size).toBe(SEEDS_DRAWN);
  });

  it('passes its first seeds reproducibly, judges every invariant and reaches the common goals', sampled, async () => {
    const runs: Run[] = [];
    for (const seed of seeds(/cluster|failing|aimed/.test(id) ? SEEDS_OF_KELPIE_CLUSTER : SEEDS)) {
      const run = await runOf(drawn(seed, scenario), scenario);
      const { verdict, reason, violations, pending, traceHash } = run;
      expect({ seed, verdict, reason, violations, pending }).toEqual({ seed, verdict: 'pass', violations: [], pending: [] });
      if (seed < SEEDS_REPEATED) expect((await runOf(drawn(seed, scenario), scenario)).traceHash).toBe(traceHash);
      runs.push(run);
    }
    const judged = scenario.invariants.filter((invariant) => runs.some(({ judgements }) => judgements[invariant.id] === 'holds'));
    expect(scenario.invariants.filter((invariant) => !judged.includes(invariant)).map((invariant) => invariant.id)).toEqual([]);
    const common = COMMON_GOALS[id] ?? [];
    expect(common.filter((goal) => !runs.some(({ sometimes }) => (sometimes[goal] ?? 0) > 0))).toEqual([]);
  });

  it('offers only capabilities for which a fault can fire', sampled, async () => {
    const missing: Capability[] = [];
    for (const capability of scenario.offers) if (!(await canFire(scenario, capability))) missing.push(capability);
    expect(missing).toEqual([]);
  });
});

/** Whether a fault that needs the capability fires within a few seeds that draw only such faults. */
async function canFire(scenario: Scenario, capability: Capability): Promise<boolean> {
  for (const seed of seeds(SEEDS_OF_CAPABILITY_MAX)) {
    const { workload, chaosMicros } = drawn(seed, scenario);
    const budget = scenario.budget(workload, chaosMicros);
    const only = faults.filter(
      ({ needs, allowed, beyondBudget, scripted }) =>
        scripted !== true &&
        needs.includes(capability) &&
        needs.every((need) => scenario.offers.includes(need)) &&
        beyondBudget !== true &&
        allowed?.(budget) !== false,
    );
    const run = await runOf(draw(seed, scenario, { faults, only: only.map(({ id }) => id) }), scenario);
    expect({ seed, verdict: run.verdict, violations: run.violations }).toEqual({ seed, verdict: 'pass', violations: [] });
    if (run.faults.some(({ fired }) => fired > 0)) return true;
  }
  return false;
}

it('the table of common goals lists every scenario', () => {
  expect(Object.keys(COMMON_GOALS).sort()).toEqual(scenarios.map(({ id }) => id).sort());
});

it('the scenarios have at least thirty coverage goals', () => {
  expect(new Set(scenarios.flatMap(({ sometimes }) => Object.keys(sometimes ?? {}))).size).toBeGreaterThanOrEqual(30);
});
