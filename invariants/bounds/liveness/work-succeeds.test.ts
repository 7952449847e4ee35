/**
 * Parts of the runtime that refuse every request violate no safety invariant. Each of them must violate one of the invariants about
 * success.
 */
import { describe, expect, it } from 'vitest';
import { faults } from '../../../faults/index.js';
import { invariantsWith } from '../../../src/core/invariant.js';
import { draw } from '../../../runner/cases/draw.js';
import { kelpieCluster } from '../../../scenarios/cluster/kelpie-cluster.js';
import { leaseHandover } from '../../../scenarios/ownership/lease-handover.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { walRecovery } from '../../../scenarios/wal/wal-recovery.js';
import { zombieOwner } from '../../../scenarios/ownership/zombie-owner.js';
import { KelpieError, type KelpieErrorCode } from '../../../src/kelpie/values/errors.js';
import type { Run } from '../../../src/core/run.js';
import type { EventBody, OperationEvent } from '../../../src/kelpie/events/kelpie-events.js';
import { simulate } from '../../../src/sim/simulate.js';
import { invoked } from '../../fixtures/client-operations.js';
import type { ViolationDetails, Knobs } from '../../../src/core/invariant.js';
import { workSucceeds } from './work-succeeds.js';
import { SECOND } from '../../../src/core/time.js';
import * as commits from '../../../src/kelpie/storage/commit.js';
import { Wal } from '../../../src/kelpie/wal/wal.js';
import { LeaseJudge } from '../../../src/kelpie/ownership/lease-judge.js';
import { addHooks, replace } from '../../../src/kelpie/fixtures/replace.js';

const SEEDS = 25;
/** Runs with logs that are so small that they become full. */
const FULL_LOG_RUNS = 5;
const BYTES_MAX = 3_000;

const refuse = (code: KelpieErrorCode) => (): Promise<never> => Promise.reject(new KelpieError(code, 'planted'));
const withLog = (code: KelpieErrorCode) => (): void => replace(Wal.prototype, 'execute', () => refuse(code));
const withCommits = (code: KelpieErrorCode) => (): void => replace(commits, 'commitWrites', () => refuse(code));
const withoutRenewals = (): void => addHooks({ renew: refuse('store-unavailable') });
const withoutTakeover = (): void => replace(LeaseJudge.prototype, 'expired', () => () => undefined);

/** The first seed that does not pass. */
async function firstFailure(scenario: Scenario): Promise<Run> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { run } = await simulate(draw(seed, scenario, { faults }), { scenario, faults });
    if (run.verdict !== 'pass') return run;
  }
  throw new Error(`all ${SEEDS} seeds of ${scenario.id} pass`);
}

describe.each<[string, Scenario, () => void, string]>([
  ['a log that rejects every argument', walRecovery, withLog('invalid-argument'), 'work-succeeds'],
  ['a log that is always full', { ...walRecovery, mainFaults: {} }, withLog('overloaded'), 'work-succeeds'],
  ['a log that is always full, below agents', kelpieCluster, withLog('overloaded'), 'settings-are-kept'],
  ['renewals that always fail', leaseHandover, withoutRenewals, 'leases-are-renewed'],
  ['leases that are never taken over', zombieOwner, withoutTakeover, 'leases-are-taken-over'],
  ['commits that always fail', kelpieCluster, withCommits('store-unavailable'), 'work-succeeds'],
  ['conflicts without a retry', kelpieCluster, withCommits('transaction-conflict'), 'errors-tell-the-truth'],
])('%s', (_, scenario, plant, invariantId) => {
  it(`violates ${invariantId}`, { tags: 'slow' }, async () => {
    plant();
    // That table would notice some of these failures first.
    const beside = invariantsWith(scenario.invariants, (id) => id !== 'alarms-match-troubles');
    const { verdict, violations } = await firstFailure({ ...scenario, invariants: beside });
    expect({ verdict, invariants: violations.map(({ invariant }) => invariant) }).toEqual({
      verdict: 'violation',
      invariants: [invariantId],
    });
  });
});

describe('a lease that expires without a fault', () => {
  const KNOBS: Knobs = {
    storeMicros: 5 * SECOND,
    leaseMicros: 3 * SECOND,
    heartbeatMicros: SECOND,
    heartbeatsMissedFailed: 4,
    forwardMicros: 2 * SECOND,
  };
  const judge = (micros: number, ...before: readonly EventBody[]): ViolationDetails | undefined => {
    const checker = workSucceeds.start(KNOBS);
    const bodies: readonly EventBody[] = [invoked('w', 'write', ['a']), ...before];
    for (const [index, body] of bodies.entries())
      checker.observe({ index, at: index, node: 'n1', incarnation: 1, life: 1, cause: index - 1, body });
    const end: EventBody = { type: 'op.info', op: 'w', code: 'timeout' };
    return checker.observe({ index: bodies.length, at: micros, node: 'c1', incarnation: 1, life: 1, cause: 0, body: end });
  };
  const expires: EventBody = { type: 'lease.expire-local', actor: 'a', token: 1 };

  it('extends the bound by the time to claim the actor again', () => {
    expect(judge(10 * SECOND)?.seen).toMatch(/^it fails with timeout/);
    expect(judge(23 * SECOND - 1, expires)).toBeUndefined();
    expect(judge(23 * SECOND, expires)?.seen).toMatch(/^it fails with timeout/);
  });
});

describe('a log that is full', () => {
  const KEPT: Knobs = { walKeptMicros: 12 * SECOND };

  const judge = (knobs: Knobs, code: string, micros: number): ViolationDetails | undefined => {
    const checker = workSucceeds.start(knobs);
    const lines: readonly (readonly [at: number, body: EventBody])[] = [
      [0, invoked('w', 'write', ['a'])],
      [micros, { type: 'op.fail', op: 'w', code }],
    ];
    for (const [index, [at, body]] of lines.entries()) {
      const violation = checker.observe({ index, at, node: 'c1', incarnation: 1, life: 1, cause: index - 1, body });
      if (violation !== undefined) return violation;
    }
    return undefined;
  };

  it('extends the bound by the time for which ended entries are kept', () => {
    expect(judge(KEPT, 'overloaded', 22 * SECOND - 1)).toBeUndefined();
    expect(judge(KEPT, 'overloaded', 22 * SECOND)?.seen).toMatch(/^it fails with overloaded.*; 22000000 us have passed$/);
  });

  it('does not extend the bound for other errors, or without such a time', () => {
    expect(judge(KEPT, 'node-unavailable', 10 * SECOND)?.seen).toMatch(/^it fails with node-unavailable/);
    expect(judge({}, 'overloaded', 10 * SECOND)?.seen).toMatch(/^it fails with overloaded/);
  });

  it('refuses entries for a while and then accepts them again', async () => {
    const { verdicts, refused } = await runsWithFullLogs(walRecovery);
    expect(verdicts).toEqual(new Map([['pass', FULL_LOG_RUNS]]));
    // Makes sure that the logs were full.
    expect(refused).toBe(FULL_LOG_RUNS);
  });

  it('violates work-succeeds if it keeps entries for longer than promised', async () => {
    const hoarding: Scenario = {
      ...walRecovery,
      serve: (platform, stage) => walRecovery.serve(platform, { ...stage, knobs: { ...stage.knobs, walKeptMicros: 3_600 * SECOND } }),
    };
    expect((await runsWithFullLogs(hoarding)).verdicts).toEqual(new Map([['work-succeeds', FULL_LOG_RUNS]]));
  });
});

/**
 * Runs without faults whose logs become full. `verdicts` counts them by the violated invariant or the verdict, `refused` those in which an
 * operation was refused because of the log.
 */
async function runsWithFullLogs(scenario: Scenario): Promise<{ readonly verdicts: ReadonlyMap<string, number>; readonly refused: number }> {
  const verdicts = new Map<string, number>();
  let refused = 0;
  for (let seed = 1; seed <= FULL_LOG_RUNS; seed++) {
    const drawn = draw(seed, scenario, { faults, profile: 'none' });
    const { run, trace } = await simulate({ ...drawn, knobs: { ...drawn.knobs, bytesMax: BYTES_MAX } }, { scenario, faults, record: true });
    const end = run.violations[0]?.invariant ?? run.verdict;
    verdicts.set(end, (verdicts.get(end) ?? 0) + 1);
    const bodies = trace.map(({ body }) => body as OperationEvent);
    if (bodies.some((body) => body.type === 'op.fail' && body.code === 'overloaded')) refused += 1;
  }
  return { verdicts, refused };
}
