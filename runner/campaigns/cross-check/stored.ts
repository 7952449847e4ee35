/** The cross-check in the `report.json` of a storm, from which `report` reads it back. */
import { z } from 'zod';
import type { StormCrossCheck } from '../../../reports/cross-check.js';
import { SPEC_CROSS_CHECK_SCHEMA } from '../storm/seed-result.js';
import { SEED_SCHEMA } from '../../cases/stored-fields.js';
import { FollowedTally } from './followed-tally.js';

export const CHECKED_RUN_SCHEMA = z.object({
  scenario: z.string(),
  seed: SEED_SCHEMA,
  events: z.int().min(0),
  traceHash: z.string(),
  reproduce: z.string(),
});

export const CROSS_CHECK_SCHEMA = z.object({
  version: z.string(),
  wallMs: z.number().optional(),
  runs: z.array(CHECKED_RUN_SCHEMA.extend({ specs: z.array(SPEC_CROSS_CHECK_SCHEMA) })),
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
