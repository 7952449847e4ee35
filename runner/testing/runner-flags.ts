/** The flags without which Vitest would not find a test again. It tells its workers nothing of them, so they come from its command line. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { isAbsolute, relative } from 'node:path';
import { slashed } from '../cases/case-module.js';

const NAMES: Readonly<Record<string, string>> = {
  '-c': '--config',
  '--config': '--config',
  '-r': '--root',
  '--root': '--root',
  '--dir': '--dir',
};
const IS_VITEST = /(?:^|[\\/])vitest(?:\.mjs)?$/;

/** Empty where the system does not tell, as on Windows. */
export function runnersCommandLine(): readonly string[] {
  const pid = String(isMainThread ? process.ppid : process.pid);
  try {
    if (process.platform === 'linux') return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
    return execFileSync('ps', ['-o', 'args=', '-p', pid], { encoding: 'utf8', stdio: 'pipe' }).trim().split(' ');
  } catch {
    return [];
  }
}

export function configFlags(commandLine: readonly string[]): readonly string[] {
  const start = commandLine.findIndex((word) => IS_VITEST.test(word));
  return (start === -1 ? [] : commandLine.slice(start)).flatMap((word, at, words) => {
    const [, name = '', value = words[at + 1]] = /^([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const flag = Object.hasOwn(NAMES, name) ? NAMES[name] : undefined;
    if (flag === undefined || value === undefined) return [];
    return [flag, isAbsolute(value) ? slashed(relative(process.cwd(), value)) || '.' : value];
  });
}
