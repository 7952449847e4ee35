/** The cross-check in the `report.json` of a storm, from which `report` reads it back. */
import { z } from 'zod';
import { type StormCrossCheck, withResult } from '../../../reports/cross-check.js';
import type { FailureGroup } from '../../../reports/failure-groups.js';
import type { StormReport } from '../../../reports/storm-report.js';
import { SPEC_CROSS_CHECK_SCHEMA } from '../storm/seed-result.js';
import { SEED_SCHEMA } from '../../cases/stored-fields.js';
import { FollowedTally } from './followed-tally.js';

export const CROSS_CHECK_SCHEMA = z.object({
  version: z.string(),
  wallMs: z.number().optional(),
  runs: z.array(
    z.object({
      scenario: z.string(),
      seed: SEED_SCHEMA,
      events: z.int().min(0),
      traceHash: z.string(),
      reproduce: z.string(),
      specs: z.array(SPEC_CROSS_CHECK_SCHEMA),
    }),
  ),
  unchecked: z.array(z.string()),
  followed: z
    .object({
      runs: z.int().min(0),
      specs: z.array(z.object({ module: z.string(), runs: z.int().min(0), actions: z.int().min(0) })),
      left: z.record(z.string(), z.int().min(0)).optional(),
    })
    .optional(),
});

/** The cross-checks of shards as one. Undefined if there is none. */
export function joinedCrossChecks(checks: readonly StormCrossCheck[]): StormCrossCheck | undefined {
  const [first] = checks;
  if (first === undefined) return undefined;
  const tally = new FollowedTally();
  for (const check of checks) tally.addFigures(check.followed);
  const followed = tally.figures();
  return {
    version: first.version,
    ...(first.wallMs === undefined ? {} : { wallMs: checks.reduce((sum, { wallMs = 0 }) => sum + wallMs, 0) }),
    ...(followed && { followed }),
    runs: checks.flatMap(({ runs }) => runs),
    unchecked: first.unchecked.filter((module) => checks.every(({ unchecked }) => unchecked.includes(module))),
  };
}

/**
 * The report with its stored cross-check. Before 0.9.0, a disagreement of TLC was not stored as the result of a seed, so it becomes a failure
 * here. These failures come last, since the files of failures are numbered.
 */
export function withStoredCrossCheck(storm: StormReport, tlc: StormCrossCheck | undefined): StormReport {
  if (tlc === undefined) return storm;
  const failures = tlc.runs.flatMap(({ scenario, seed, events, traceHash, reproduce, specs }): FailureGroup[] => {
    const [spec] = withResult(specs, 'disagrees');
    if (spec === undefined) return [];
    const signature = `TLC disagrees on ${spec.module}`;
    const message = `${signature}: ${spec.reason ?? ''}`;
    return [
      {
        scenario,
        signature,
        message,
        verdict: 'spec-divergence',
        count: 1,
        seeds: [seed],
        smallest: { seed, events, traceHash },
        reproduce,
      },
    ];
  });
  return {
    ...storm,
    scenarios: storm.scenarios.map((one) => ({
      ...one,
      failed: one.failed + failures.filter(({ scenario }) => scenario === one.id).length,
    })),
    passed: storm.passed - failures.length,
    failed: storm.failed + failures.length,
    failures: [...storm.failures, ...failures],
    tlc,
  };
}
