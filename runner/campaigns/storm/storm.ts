/**
 * Contract of this folder: a storm runs a `Plan` (plan.ts: which seeds in which scenarios) and gives a `SeedResult` (seed-result.ts) for
 * each run. `tally.ts` adds the results up to the report.
 */

export { runStorm } from './plan-runner.js';
