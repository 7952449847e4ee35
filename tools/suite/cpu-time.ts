/** Runs before each test file, and notes its CPU time for `costliest-files.ts`. */
import { existsSync, readFileSync } from 'node:fs';
import { afterAll } from 'vitest';

const STAT = '/proc/self/stat';
const TICKS_PER_SECOND = 100;

/** Only Linux tells the time of the children that have ended. */
function childSeconds(): number {
  if (!existsSync(STAT)) return 0;
  // The fields after the program's name, which may have spaces.
  const [user, system] = readFileSync(STAT, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
    .slice(13, 15);
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6 + childSeconds();
}

const before = cpuSeconds();
// oxlint-disable-next-line no-empty-pattern -- Vitest reads the pattern to see which fixtures a hook needs.
afterAll(({}, file) => void Object.assign(file.meta, { cpuSeconds: cpuSeconds() - before }));
