/** `npm run check -- invariants [INVARIANT...]`: prints which checks find each aimed mutant. Exits with 1 unless its invariant alone finds it in some run. */
import { AIMED_MUTANTS } from './aimed-mutants.js';
import { editsOf } from './defect.js';
import { firedChecks } from './fired-checks.js';

const RUNS_MIN = 24;
const RUNS_MAX = 120;

Error.stackTraceLimit = 0;
const named = process.argv.slice(2);
for (const mutant of AIMED_MUTANTS.filter(({ invariant }) => named.length === 0 || named.includes(invariant))) {
  const { invariant, scenarios } = mutant;
  const runs: (readonly string[])[] = [];
  const isDone = (): boolean => runs.length >= (runs.some((checks) => checks.includes(invariant)) ? RUNS_MIN : RUNS_MAX);
  for (let seed = 0; !isDone(); seed++) for (const scenario of scenarios) runs.push(await firedChecks(scenario, seed, editsOf(mutant)));
  const own = runs.filter((checks) => checks.includes(invariant));
  const alone = own.filter((checks) => checks.length === 1);
  const byOthers = runs.filter((checks) => checks.some((check) => check !== invariant));
  const others = [...new Set(byOthers.flat())].filter((check) => check !== invariant);
  console.log(
    `${invariant} (${mutant.defect}): ${own.length} of ${runs.length} runs, ${alone.length} alone; other checks in ${byOthers.length}: ${others.join(', ') || '-'}`,
  );
  if (alone.length > 0) continue;
  console.error(
    `FAILED: no run has this defect found by ${invariant} alone; choose a defect that the other checks miss, or remove the invariant`,
  );
  process.exitCode = 1;
}
