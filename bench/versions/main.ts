/**
 * `npm run bench:versions`: what a simulation costs with two versions of the package. Each is installed in its own copy of the project. The
 * versions take turns, so that changes in the speed of the machine affect both.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { wholeNumber } from '../../runner/commands/flags.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { messageOf } from '../../src/core/values.js';
import { median } from '../bench.js';
import { CLI } from '../commands.js';
import { measure, type Measured } from '../measure.js';
import { WarmSeeds } from './warm-seeds.js';

const USAGE = 'npm run bench:versions -- SIMULATION_FILE PROJECT_BEFORE PROJECT_AFTER [--rounds N]';
const ROUNDS_MAX = 100;
const CPU_SECONDS_MAX = 600;
const OF_A_RESULT: readonly (number | null)[] = [EXIT.clean, EXIT.bug, EXIT.undecided];
/** V8 still compiles during the first seeds. */
const WARMING_SEEDS = [1, 0];

const MEASURES = {
  peak: 'Peak memory of `run`, in GB',
  first: 'CPU seconds of the first `run`, with empty caches',
  run: 'CPU seconds of `run`, with filled caches',
  storm: 'CPU seconds of `storm --seeds 3`',
  warm: 'CPU seconds of a warm seed',
} as const;

type Figures = Readonly<Record<keyof typeof MEASURES, number>>;

class Project {
  readonly rounds: Figures[] = [];
  readonly #directory: string;
  readonly #file: string;
  readonly #cli: string;
  #seeds: WarmSeeds | undefined;

  constructor(directory: string, file: string) {
    this.#directory = resolve(directory);
    this.#file = resolve(directory, file);
    this.#cli = join(this.#directory, 'node_modules', 'kelpie-dst', CLI);
    const missing = [this.#file, this.#cli].find((path) => !existsSync(path));
    if (missing !== undefined)
      throw new UsageError(`there is no ${missing}; each project needs the simulation and an installed kelpie-dst`);
  }

  async measureRound(): Promise<void> {
    this.#emptyCaches();
    const first = await this.#command('run', '--seed', '0');
    const run = await this.#command('run', '--seed', '0');
    const storm = await this.#command('storm', '--seeds', '3', '--workers', '1', '--no-shrink');
    const warm = await (await this.#warmSeeds()).run(0);
    const figures = {
      peak: run.peakBytes / 1e9,
      first: first.cpuSeconds,
      run: run.cpuSeconds,
      storm: storm.cpuSeconds,
      warm: warm.cpuSeconds,
    };
    this.rounds.push(figures);
    const shown = Object.entries(figures).map(([name, value]) => `${name} ${value.toFixed(2)}`);
    console.error(`${this.#directory}: ${shown.join(', ')}; ${warm.events} events`);
  }

  end(): void {
    this.#seeds?.end();
  }

  #emptyCaches(): void {
    const caches = join(this.#directory, 'node_modules', '.cache');
    const own = existsSync(caches) ? readdirSync(caches).filter((name) => name.startsWith('kelpie-dst')) : [];
    for (const name of own) rmSync(join(caches, name), { recursive: true });
  }

  async #warmSeeds(): Promise<WarmSeeds> {
    if (this.#seeds !== undefined) return this.#seeds;
    this.#seeds = new WarmSeeds(this.#directory, this.#file);
    for (const seed of WARMING_SEEDS) await this.#seeds.run(seed);
    return this.#seeds;
  }

  async #command(...words: readonly string[]): Promise<Measured> {
    const options = { cwd: this.#directory, cpuSecondsMax: CPU_SECONDS_MAX, isWanted: () => false };
    const measured = await measure([this.#cli, ...words, '--scenario', this.#file], options);
    if (OF_A_RESULT.includes(measured.exitCode)) return measured;
    throw new UsageError(`'${words.join(' ')}' has failed in ${this.#directory}:\n${measured.stderr}`);
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ options: { rounds: { type: 'string', default: '5' } }, allowPositionals: true });
  const [file, ...directories] = positionals;
  if (file === undefined || directories.length !== 2) throw new UsageError(`usage: ${USAGE}`);
  if (!existsSync('/proc/self/stat')) throw new UsageError('this benchmark reads /proc, so it needs Linux');
  const rounds = wholeNumber('rounds', values.rounds, 1, ROUNDS_MAX);
  const projects = directories.map((directory) => new Project(directory, file));
  try {
    for (let round = 0; round < rounds; round++) for (const project of projects) await project.measureRound();
  } finally {
    for (const project of projects) project.end();
  }
  console.log('| Measure | Before | After | Ratio |\n| --- | ---: | ---: | ---: |');
  for (const [name, description] of Object.entries(MEASURES)) {
    const [before = 0, after = 0] = projects.map((project) => median(project.rounds.map((figures) => figures[name as keyof Figures])));
    console.log(`| ${description} | ${before.toFixed(2)} | ${after.toFixed(2)} | ${(after / before).toFixed(2)} |`);
  }
}

try {
  await main();
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = EXIT.usage;
}
