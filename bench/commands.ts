/** The CPU time of whole commands, with all their threads and child processes. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../runner/tla/model-checkers/package-root.js';
import { UsageError } from '../src/core/usage-error.js';
import { type BenchRow, isOnce, median, nodeCpuMs } from './bench.js';

const CLI = join('dist', 'runner', 'cli.js');
const STARTS = isOnce ? 1 : 9;
const COMMANDS = [
  { name: '--help', command: '--help', msMax: 150 },
  { name: 'list', command: 'list faults', msMax: 150 },
  { name: 'run of counter.sim.ts', command: 'run --scenario examples/counter/counter.sim.ts --seed 1', msMax: 400 },
  { name: 'run of wal-recovery', command: 'run --scenario wal-recovery --seed 1', msMax: 400 },
];
/** From 1000 seeds on, a storm may have further runs for the effects of faults. */
const SEEDS = 999;

const commandMs = (checkout: string, command: string): number => nodeCpuMs(checkout, [CLI, ...command.split(' ')]);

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

/** The built checkout that `KELPIE_BEFORE` names. */
function otherCheckout(): string {
  const before = process.env['KELPIE_BEFORE'];
  if (before === undefined || !existsSync(join(before, CLI))) {
    throw new UsageError(`KELPIE_BEFORE is ${before ?? 'not set'}; set it to the directory of another checkout, after npm ci there`);
  }
  return before;
}

/** Default storms here and in the other checkout, in turn and with the same seeds. */
export async function storms(): Promise<readonly BenchRow[]> {
  const before = otherCheckout();
  // An older checkout explores its specs at the first run.
  commandMs(before, 'run --seed 0');
  const seedMs = (checkout: string): number => commandMs(checkout, `storm --seeds ${SEEDS}`) / SEEDS;
  const [first, theirs, theirsAgain, last] = [packageRoot(), before, before, packageRoot()].map(seedMs) as [number, number, number, number];
  const times = { ours: (first + last) / 2, theirs: (theirs + theirsAgain) / 2 };
  return [{ bench: 'storms', unit: 'ms a seed', against: 'the other checkout', goal: 1, lessIsBetter: true, ...times }];
}
