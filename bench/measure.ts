/** Watches a command through /proc, which works for any release, and even if the command has to be killed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

const SAMPLE_EVERY_MS = 50;
/** USER_HZ, and the places of utime, stime, cutime and cstime after the name of the command, from proc(5). */
const TICKS_PER_SECOND = 100;
const TIME_FIELDS = { from: 11, to: 15 };

export interface Measured {
  /** CPU time until the wanted line. Undefined if it never came. */
  readonly lineSeconds: number | undefined;
  /** Of all threads and child processes. */
  readonly cpuSeconds: number;
  /** Resident memory of the command's own process. */
  readonly peakBytes: number;
  /** Null if it was killed. */
  readonly exitCode: number | null;
  readonly stderr: string;
}

export interface MeasureOptions {
  readonly cwd: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly cpuSecondsMax: number;
  readonly isWanted: (line: string) => boolean;
}

/** Empty once the process has ended. */
function procFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

function threadsOf(pid: string): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}

function cpuSecondsOf(pid: string): number {
  const fields = procFile(pid, 'stat')
    .replace(/^.*\) /, '')
    .split(' ');
  const own = fields.slice(TIME_FIELDS.from, TIME_FIELDS.to).map((ticks) => Number(ticks) / TICKS_PER_SECOND);
  const children = threadsOf(pid).flatMap((thread) => procFile(pid, `task/${thread}/children`).match(/\d+/g) ?? []);
  return [...own, ...children.map(cpuSecondsOf)].reduce((sum, seconds) => sum + seconds, 0);
}

function peakBytesOf(pid: string): number {
  const [, kibibytes = 0] = /^VmHWM:\s*(\d+)/m.exec(procFile(pid, 'status')) ?? [];
  return Number(kibibytes) * 1_024;
}

/** Runs Node with these arguments. */
export async function measure(args: readonly string[], { cwd, env, cpuSecondsMax, isWanted }: MeasureOptions): Promise<Measured> {
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const pid = String(child.pid);
  let cpuSeconds = 0;
  let peakBytes = 0;
  let lineSeconds: number | undefined;

  const sample = (): void => {
    cpuSeconds = Math.max(cpuSeconds, cpuSecondsOf(pid));
    peakBytes = Math.max(peakBytes, peakBytesOf(pid));
    if (cpuSeconds >= cpuSecondsMax) child.kill('SIGKILL');
  };
  const timer = setInterval(sample, SAMPLE_EVERY_MS);
  createInterface(child.stdout).on('line', (line) => {
    if (!isWanted(line)) return;
    sample();
    lineSeconds ??= cpuSeconds;
  });

  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]).finally(() => clearInterval(timer));
  return { lineSeconds, cpuSeconds, peakBytes, exitCode: child.exitCode, stderr };
}
