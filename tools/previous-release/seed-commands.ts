/**
 * The commands that the manual shows with seed 42 must work with any seed. Each seed chooses its scenario, and a scenario may lack what a
 * command expects.
 */
import { spawnSync } from 'node:child_process';
import { mixOf, scenarioOfSeed } from '../../runner/cases/seed-scenario.js';
import { catalogue } from '../../runner/real-node/built-in-catalogue.js';

const FOR_EVERY_SEED: readonly string[] = ['run --seed SEED --tlc --trace run.jsonl', 'spec trace run.jsonl'];
/** Seeds take turns with these. */
const FOR_SOME_SEEDS: readonly string[] = [
  'replay SEED',
  'run --seed SEED --fault crash/kill --json',
  'run --seed SEED --verbose --html run.html',
];
/** So many consecutive seeds have every scenario. */
const SEEDS = 1_000;
const OUTPUT_BYTES_MAX = 2 ** 26;
const SHOWN_LENGTH_MAX = 1_500;

/** The first seed that chooses each scenario. @param wanted all when left out */
export function firstSeeds(wanted?: readonly string[]): readonly number[] {
  const mix = mixOf(catalogue);
  const chosen = Array.from({ length: SEEDS }, (_, seed) => scenarioOfSeed(seed, mix));
  return (wanted ?? mix.scenarios).map((scenario) => chosen.indexOf(scenario));
}

/** One for each command that does not exit with 0. @param cwd a directory without a project */
export function problemsOfCommands(cli: string, cwd: string, seeds: readonly number[]): readonly string[] {
  return seeds.flatMap((seed, nth) =>
    [...FOR_EVERY_SEED, FOR_SOME_SEEDS[nth % FOR_SOME_SEEDS.length] ?? ''].flatMap((template) => {
      const command = template.replace('SEED', String(seed));
      const { status, stdout, stderr } = spawnSync(process.execPath, [cli, ...command.split(' ')], {
        cwd,
        encoding: 'utf8',
        maxBuffer: OUTPUT_BYTES_MAX,
      });
      console.log(`${status === 0 ? '✓' : '✗'} ${command}`);
      return status === 0
        ? []
        : [`broken: '${command}' exits with ${status} for seed ${seed}\n${(stdout + stderr).slice(-SHOWN_LENGTH_MAX)}`];
    }),
  );
}
