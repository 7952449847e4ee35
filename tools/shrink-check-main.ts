/** `npm run shrink:check [-- SEEDS]`: shrinks the first failure of every known bug, and writes the sizes to `docs/reports/shrink.md`. */
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { writeWhole } from '../runner/files/write-whole.js';
import { counted } from '../reports/text.js';
import { EXIT } from '../src/core/run.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { exploreFirst } from '../runner/spec-checking/conformance/explore-first.js';
import { interruptible } from '../runner/commands/interrupt.js';
import { corpusPage, FAULTS_GOAL, mediansOf, OPERATIONS_GOAL, shrinkCorpus, type ShrunkBug } from '../runner/campaigns/shrink/corpus.js';
import { BUILT_IN_URL } from '../runner/cases/built-in.js';

const SEEDS_DEFAULT = 10;
const FROM = 1_000_000;

const seeds = process.argv[2] === undefined ? SEEDS_DEFAULT : Number(process.argv[2]);
if (!Number.isSafeInteger(seeds) || seeds < 1) {
  console.error(`'${process.argv[2]}' is not a number of seeds; give an integer from 1`);
  process.exit(EXIT.usage);
}

const resultText = ({ id, found }: ShrunkBug): string =>
  found === undefined
    ? `${id}: no failure in ${counted(seeds, 'seed')}`
    : `${id}: ${counted(found.from.operations, 'operation')} and ${counted(found.from.faults, 'fault')} -> ${found.to.operations} and ${found.to.faults}, ${counted(found.runs, 'run')}, ${found.seconds.toFixed(1)} s`;

process.exitCode = await interruptible(async (signal) => {
  await exploreFirst(signal, catalogue);
  const options = { catalogue, catalogueUrl: BUILT_IN_URL, seeds, from: FROM, workers: availableParallelism(), signal };
  const rows = await shrinkCorpus(catalogue.bugs, options, (row) => console.log(resultText(row)));
  const untried = catalogue.bugs.slice(rows.length).map(({ id }) => id);
  const page = corpusPage(rows, { from: FROM, seeds, scenarios: catalogue.scenarios.length, untried });
  await writeWhole(fileURLToPath(new URL('../../docs/reports/shrink.md', import.meta.url)), page);
  const { operations, faults } = mediansOf(rows);
  console.log(`median size: ${counted(operations, 'operation')} and ${counted(faults, 'fault')}; written to docs/reports/shrink.md`);
  if (signal.aborted) return EXIT.interrupted;
  return operations <= OPERATIONS_GOAL && faults <= FAULTS_GOAL ? EXIT.clean : EXIT.bug;
});
