/**
 * `node .ci/platform-hashes.js` prints the verdicts and trace hashes of runs that must be the same on every platform with one version of Node.
 * `node .ci/platform-hashes.js SEEDS [SCENARIO]` prints those of Kelpie's first seeds, which must be the same with every version too.
 */
import { draw } from '../dist/runner/cases/draw.js';
import { openProject, scenarioFor } from '../dist/runner/cases/project.js';
import { simulateCase } from '../dist/runner/runs/simulate-case.js';

const FACTS = './src/node/linux/fixtures/facts.sim.ts';

async function printHashes(names, seeds, { onlyVerdict = false } = {}) {
  const project = await openProject(names);
  for (const seed of seeds) {
    const chosen = scenarioFor(seed, project);
    const { run } = await simulateCase(draw(seed, chosen, project.catalogue), project.catalogue, {});
    console.log(`${chosen.id} ${seed} ${run.verdict}${onlyVerdict ? '' : ` ${run.traceHash}`}`);
    if (run.verdict !== 'pass') process.exitCode = 1;
  }
}

const [count, scenario] = process.argv.slice(2);
if (count === undefined) {
  await printHashes(['kelpie-cluster'], [42]);
  await printHashes(['kelpie-node'], [1]);
  await printHashes([`${FACTS}#platform-facts`], [0, 1]);
  // A native package looks for its binary in another way on each platform, which changes the hash.
  await printHashes([`${FACTS}#native-package`], [0], { onlyVerdict: true });
} else await printHashes(scenario === undefined ? 'built-in' : [scenario], Array(Number(count)).keys());
