/**
 * `npm run generate -- answers`: falsifies each field of each answer that clients of the scenarios get, and prints which invariant notices it. It
 * keeps one example for each field in `examples.jsonl`, and `npm run check -- answers` checks that these are still noticed.
 *
 * The reference model in `invariants/clients/programs/` judges only generated actors. These examples cover the other answers: those of agents, memory
 * tiers, sandboxes, migrations, and the scenarios' own actors.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { Tinypool } from 'tinypool';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { writeWhole } from '../../runner/files/write-whole.js';
import { counted } from '../../reports/text.js';
import { answersReport, type Example, examplesOf, isNoticed, type Result, totalsOf } from './report.js';
import type { Order, Trial, Truth } from './runs.js';
import { type Candidate, fieldsIn } from './survey.js';

/** Seeds of each scenario in which each wrong value is tried. */
const SEEDS = 5;
/** Seeds of a storm against a field of which no lie was noticed in those. */
const SEEDS_MAX = 25;
const EXAMPLES = fileURLToPath(new URL('../../../tools/answers/examples.jsonl', import.meta.url));

const flags = yargs(hideBin(process.argv))
  .scriptName('npm run generate -- answers')
  .strict()
  .options({
    gate: { type: 'boolean', default: false, describe: 'only check the stored examples' },
    scenario: { type: 'string', array: true, describe: 'print the results of these scenarios, and store no examples' },
  })
  .parseSync();

const pool = new Tinypool({ filename: new URL('./runs.js', import.meta.url).href, maxThreads: availableParallelism() });
const truthsOf = (scenario: string, seeds: readonly number[]): Promise<readonly Truth[]> =>
  pool.run({ kind: 'truth', scenario, seeds } satisfies Order) as Promise<readonly Truth[]>;
const trialOf = (order: Omit<Extract<Order, { kind: 'lie' }>, 'kind'>): Promise<Trial> =>
  pool.run({ kind: 'lie', ...order } satisfies Order) as Promise<Trial>;

const upTo = (from: number, count: number): readonly number[] => Array.from({ length: count }, (_, i) => from + i);

async function survey(scenarios: readonly string[]): Promise<readonly (readonly Candidate[])[]> {
  const truths = await Promise.all(scenarios.map((scenario) => truthsOf(scenario, upTo(0, SEEDS))));
  return fieldsIn(truths.flat());
}

/** Tells the lie in the surveyed seeds in which it changes something. The others end as without it. */
async function tell({ lie, scenarios }: Candidate): Promise<Result> {
  let changed = 0;
  for (const { scenario, seeds } of scenarios) {
    const trial = await trialOf({ lie, scenario, seeds });
    changed += trial.changed;
    if (trial.found !== undefined) return { lie, found: { scenario, ...trial.found }, changed };
  }
  return { lie, found: undefined, changed };
}

/** Goes on with a lie that nobody has noticed, in the scenario where it changes most. */
async function insist({ lie, scenarios }: Candidate, { changed }: Result): Promise<Result> {
  const scenario = scenarios[0]?.scenario ?? '';
  const trial = await trialOf({ lie, scenario, seeds: upTo(SEEDS, SEEDS_MAX - SEEDS) });
  return { lie, found: trial.found === undefined ? undefined : { scenario, ...trial.found }, changed: changed + trial.changed };
}

/** Tells all lies about one field. */
async function judge(candidates: readonly Candidate[]): Promise<readonly Result[]> {
  const told = await Promise.all(candidates.map(async (candidate) => ({ candidate, result: await tell(candidate) })));
  if (told.some(({ result }) => isNoticed(result))) return told.map(({ result }) => result);
  return Promise.all(told.map(({ candidate, result }) => insist(candidate, result)));
}

async function check(scenarios: readonly string[]): Promise<readonly Result[]> {
  const fields = await survey(scenarios);
  console.log(`${counted(fields.flat().length, 'lie')} about ${counted(fields.length, 'field')}`);
  return (await Promise.all(fields.map(judge))).flat();
}

/** The example itself, and the seeds after it, because a change of the runtime changes what a seed does. */
async function isStillRead({ scenario, seed, ...lie }: Example): Promise<boolean> {
  return (await trialOf({ lie, scenario, seeds: upTo(seed, SEEDS_MAX) })).found !== undefined;
}

async function gate(): Promise<number> {
  const lines = readFileSync(EXAMPLES, 'utf8').split('\n');
  const examples = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Example);
  const read = await Promise.all(examples.map((example) => isStillRead(example)));
  const lost = examples.filter((_, i) => read[i] === false);
  for (const { scenario, ...lie } of lost) {
    const field = lie.path === '' ? 'the whole answer' : `'${lie.path}'`;
    console.error(
      `nobody notices any more when ${field} of '${lie.operation}' is wrong (${lie.way}), in ${counted(SEEDS_MAX, 'seed')} of ${scenario}`,
    );
  }
  console.log(`${examples.length - lost.length} of ${counted(examples.length, 'falsified answer')} noticed`);
  return examples.length === 0 || lost.length > 0 ? 1 : 0;
}

if (flags.gate) {
  process.exitCode = await gate();
} else {
  const results = await check(flags.scenario ?? catalogue.scenarios.map(({ id }) => id));
  const { fields, read } = totalsOf(results);
  console.log(answersReport(results, SEEDS, SEEDS_MAX));
  const lines = examplesOf(results).map((example) => `${JSON.stringify(example)}\n`);
  if (flags.scenario === undefined) await writeWhole(EXAMPLES, lines.join(''));
  console.log(`${read} of ${counted(fields, 'field')} read`);
}
await pool.destroy();
