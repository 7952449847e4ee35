/** The contract of a benchmark: a result of this project and a reference, measured in the same process where possible. */
import { spawnSync } from 'node:child_process';

export interface BenchRow {
  readonly bench: string;
  /** The result of this project, in `unit`. */
  readonly ours: number;
  readonly unit: string;
  /** What the result is compared with: a lower limit of the work, another library, or a fixed value. */
  readonly against: string;
  /** The value of the reference, in `unit`. */
  readonly theirs: number;
  /** The smallest acceptable ratio of `ours` to `theirs`, or the largest if less is better. */
  readonly goal: number;
  /** True for durations. */
  readonly lessIsBetter?: boolean;
}

/** With this flag, `sideBySide` and the starts of commands run once and cold, so their figures mean nothing. */
export const ONCE = '--once';
export const isOnce = process.argv.includes(ONCE);

/** Runs both alternately and returns the median of each, so that changes in the speed of the machine affect both. */
export async function sideBySide(
  rounds: number,
  ours: () => number | Promise<number>,
  theirs: () => number | Promise<number>,
): Promise<{ readonly ours: number; readonly theirs: number }> {
  if (isOnce) return { ours: await ours(), theirs: await theirs() };
  await ours();
  await theirs();
  const a: number[] = [];
  const b: number[] = [];
  for (let i = 0; i < rounds; i++) {
    a.push(await ours());
    b.push(await theirs());
  }
  return { ours: median(a), theirs: median(b) };
}

/** The median, or the upper one of the two middle values. Sorts the array in place. */
export function median(values: number[]): number {
  values.sort((a, b) => a - b);
  return values[values.length >> 1] ?? Number.NaN;
}

/** The speed of `work`, which does `count` things, in things per second. */
export async function perSecond(count: number, work: () => void | Promise<void>): Promise<number> {
  const begin = process.hrtime.bigint();
  await work();
  return (count * 1e9) / Number(process.hrtime.bigint() - begin);
}

/** Processor time of `work`, over all threads. Waiting for a core does not count. */
export async function processorMs(work: () => Promise<unknown>): Promise<number> {
  const begun = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(begun);
  return (user + system) / 1_000;
}

/** CPU time of Node with these arguments, and of all processes that it has waited for. Node does not report that, but a shell does. */
export function nodeCpuMs(cwd: string, args: readonly string[]): number {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', '"$@" >&2 && times', 'sh', process.execPath, ...args], {
    cwd,
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`node ${args.join(' ')} failed in ${cwd}:\n${stderr}`);
  const times = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)];
  return times.reduce((ms, [, minutes, seconds]) => ms + 60_000 * Number(minutes) + 1_000 * Number(seconds), 0);
}
