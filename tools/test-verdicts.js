// Runs all tests of whole searches of `races`, including those with the tag `full`, on recorded runs. `--record` plays those that are missing.
// Other flags go to Vitest, if they are one word, such as `--maxWorkers=1`.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const DIRECTORY = 'runner/races';

const given = process.argv.slice(2);
const named = given.filter((argument) => !argument.startsWith('--'));
const forVitest = given.filter((argument) => argument.startsWith('--') && argument !== '--record');
const files = readdirSync(DIRECTORY)
  .map((name) => join(DIRECTORY, name))
  .filter((path) => path.endsWith('.test.ts') && readFileSync(path, 'utf8').includes('searchHere('))
  // These are quick enough to be played in CI.
  .filter((path) => !readFileSync(path, 'utf8').includes('@without-recorded-runs'))
  .filter((path) => named.length === 0 || named.some((name) => path.includes(name)));
if (files.length === 0) throw new Error(`no test of a whole search has ${named.join(' or ')} in its path`);

const env = { ...process.env, KELPIE_DST_RECORDED_RUNS: given.includes('--record') ? 'record' : 'read' };
process.exitCode = spawnSync('npx', ['vitest', 'run', ...forVitest, ...files], { env, stdio: 'inherit' }).status ?? 1;
