/** The processor time of whole commands, with all their threads and child processes. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../runner/spec-checking/model-checkers/package-root.js';
import { UsageError } from '../src/core/usage-error.js';
import { type BenchRow, median } from './bench.js';

const CLI = join('dist', 'runner', 'cli.js');
const STARTS = 9;
const COMMANDS = [
  { name: '--help', command: '--help', msMax: 150 },
  { name: 'list', command: 'list faults', msMax: 150 },
  { name: 'run of counter.sim.ts', command: 'run --scenario examples/counter/counter.sim.ts --seed 1', msMax: 400 },
  { name: 'run of wal-recovery', command: 'run --scenario wal-recovery --seed 1', msMax: 400 },
];
const PAIRS = 2;
/** From 1000 seeds on, a storm has further runs for the effects of faults. */
const SEEDS = 999;
const SEEDS_OF_ONE_WORKER = 500;

/** Node does not report the time of its children, but a shell does. */
function commandMs(checkout: string, command: string): number {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', '"$@" >&2 && times', 'sh', process.execPath, CLI, ...command.split(' ')], {
    cwd: checkout,
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`${command} failed in ${checkout}:\n${stderr}`);
  return [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (ms, [, minutes, seconds]) => ms + 60_000 * Number(minutes) + 1_000 * Number(seconds),
    0,
  );
}

export async function start(): Promise<readonly BenchRow[]> {
  return COMMANDS.map(({ name, command, msMax: theirs }) => ({
    bench: `start: ${name}`,
    ours: median(Array.from({ length: STARTS }, () => commandMs(packageRoot(), command))),
    unit: 'ms',
    against: 'fixed goal',
    theirs,
    goal: 1,
    lessIsBetter: true,
  }));
}

/** Default storms here and in the built checkout that `KELPIE_BEFORE` names, in turn and with the same seeds. */
export async function storms(): Promise<readonly BenchRow[]> {
  const before = process.env['KELPIE_BEFORE'];
  if (before === undefined || !existsSync(join(before, CLI))) {
    throw new UsageError(`KELPIE_BEFORE is ${before ?? 'not set'}; set it to the folder of another checkout, after npm ci there`);
  }
  // An older checkout explores its specs at the first run.
  commandMs(before, 'run --seed 0');
  return [...new Set([1, availableParallelism()])].flatMap((workers) =>
    Array.from({ length: PAIRS }, (_, pair) => {
      const seeds = workers === 1 ? SEEDS_OF_ONE_WORKER : SEEDS;
      const seedMs = (checkout: string): number =>
        commandMs(checkout, `storm --workers ${workers} --seeds ${seeds} --from ${pair * seeds}`) / seeds;
      const times = { ours: seedMs(packageRoot()), theirs: seedMs(before) };
      return {
        bench: `storms --workers ${workers}`,
        unit: 'ms a seed',
        against: 'the other checkout',
        goal: 0.5,
        lessIsBetter: true,
        ...times,
      };
    }),
  );
}
