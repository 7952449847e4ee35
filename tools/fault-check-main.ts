/**
 * `npm run generate -- faults [SEEDS]`: checks over default seeds that each fault has an effect. Prints the figures, and writes
 * `faults/checked.ts`.
 */
import { fileURLToPath } from 'node:url';
import { writeWhole } from '../runner/files/write-whole.js';
import { find } from '../runner/cases/catalogue.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { checkEachFault, faultFigures, faultTable, isInert, whyInert } from './fault-check.js';

/** The first has nearly all faults. */
const SCENARIOS = ['kelpie-cluster', 'sandbox-pools', 'teleport', 'database-outages'];
const SEEDS_DEFAULT = 1_000;
const PROGRESS_EVERY = 100;

const seeds = process.argv[2] === undefined ? SEEDS_DEFAULT : Number(process.argv[2]);
if (!Number.isSafeInteger(seeds) || seeds < 1) {
  console.error(`'${process.argv[2]}' is not a number of seeds; give an integer from 1`);
  process.exit(2);
}
const scenarios = SCENARIOS.map((id) => find('scenario', catalogue.scenarios, id));
const checks = await checkEachFault(catalogue.faults, scenarios, seeds, (seed, scenario) => {
  if ((seed + 1) % PROGRESS_EVERY === 0) console.log(`${scenario}: ${seed + 1} of ${seeds} seeds`);
});
await writeWhole(fileURLToPath(new URL('../../faults/checked.ts', import.meta.url)), faultFigures(checks, seeds));
console.log(faultTable(checks, seeds));
const inert = checks.filter(isInert);
for (const check of inert) console.error(whyInert(check));
console.log(`${checks.length} faults checked over ${seeds} seeds; faults/checked.ts is written, so run npm run reference`);
process.exitCode = inert.length === 0 ? 0 : 1;
