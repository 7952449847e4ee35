/** `npm run check -- causes`: shrinks the first failure of every known bug, and prints whether its report shows a step of the bug. */
import { counted } from '../reports/text.js';
import { hunt } from '../runner/campaigns/known-bugs/hunt.js';
import { shrink } from '../runner/campaigns/shrink/shrink.js';
import { BUILT_IN_URL } from '../runner/cases/built-in.js';
import { find } from '../runner/cases/catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { CasePool } from '../runner/runs/case-pool.js';
import { WatchedPool } from '../runner/runs/watched-pool.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import type { Bug } from '../src/core/known-bug.js';
import { type Case, EXIT } from '../src/core/run.js';
import { type CauseShown, causeShown } from './cause-check.js';

const FROM = 1_000_000;
/** Of the search for each bug. */
const RUNS_MAX = 400;
const SHRINKING = { runs: 150 };
const SHARE_GOAL = 0.9;

const pool = new WatchedPool({ workers: 1 });
const cases = new CasePool({ workers: 1, pool, catalogueUrl: BUILT_IN_URL });

/** Of the first violation of a run in which the bug's own check fires, since that is what `run` reports. */
async function smallFailureOf(bug: Bug): Promise<Case | undefined> {
  const { id, scenarios = catalogue.scenarios.map((one) => one.id) } = bug;
  const seeds = Math.ceil(RUNS_MAX / scenarios.length);
  const [storm] = await hunt(bug, { catalogue, catalogueUrl: BUILT_IN_URL, scenarios, bases: [FROM], seeds, pool });
  if (storm?.found === undefined) return undefined;
  const { faults } = catalogue;
  const scenario = find('scenario', catalogue.scenarios, storm.found.scenario);
  const run = draw(storm.found.seed, scenario, { faults, bug: id });
  return (await shrink(run, await cases.judge(run), { pool: cases, scenario, faults, bounds: SHRINKING })).case;
}

const resultText = ({ isShown, isShownEarlier, lines }: CauseShown): string =>
  `${isShownEarlier ? 'shown' : isShown ? 'shown as the failing event' : 'NOT SHOWN'}, ${counted(lines, 'line')}`;

const named = process.argv.slice(2);
const results: CauseShown[] = [];
try {
  for (const bug of named.length === 0 ? catalogue.bugs : named.map((id) => find('bug', catalogue.bugs, id))) {
    const failure = await smallFailureOf(bug);
    const result = failure && (await causeShown(failure, catalogue));
    console.log(`${bug.id}: ${result === undefined ? `no failure in ${RUNS_MAX} runs` : resultText(result)}`);
    if (result !== undefined) results.push(result);
  }
} finally {
  await pool.end();
}
const shown = results.filter(({ isShown }) => isShown).length;
const earlier = results.filter(({ isShownEarlier }) => isShownEarlier).length;
console.log(`${shown} of ${counted(results.length, 'report')} show a step of the bug, ${earlier} of them besides the failing event`);
process.exitCode = shown > 0 && shown >= SHARE_GOAL * results.length ? EXIT.clean : EXIT.bug;
