/** `npm run bench:races`: what `races` costs on any service with one worker, in this build and in the checkout that `KELPIE_BEFORE` names. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { wholeNumber } from '../../runner/commands/flags.js';
import { packageRoot } from '../../runner/spec-checking/model-checkers/package-root.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { messageOf } from '../../src/core/values.js';
import { CLI, otherCheckout } from '../commands.js';
import { measure, type Measured } from './measure.js';

const USAGE =
  'npm run bench:races -- DESCRIPTION FINDING_ID [FORMER_ID] [--limit CPU_SECONDS] [--limit-before CPU_SECONDS] [--out DIRECTORY]';
const FLAGS = { limit: { type: 'string', default: '600' }, 'limit-before': { type: 'string' }, out: { type: 'string' } } as const;
const LIMIT_MAX = 86_400;
const OF_A_RESULT: readonly (number | null)[] = [EXIT.clean, EXIT.bug, EXIT.undecided];

interface Build {
  readonly name: string;
  readonly checkout: string;
  readonly cpuSecondsMax: number;
}

function buildBefore(limit: string): Build {
  const checkout = resolve(otherCheckout());
  const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { readonly version: string };
  return { name: version, checkout, cpuSecondsMax: wholeNumber('limit-before', limit, 1, LIMIT_MAX) };
}

async function search({ name, checkout, cpuSecondsMax }: Build, file: string, ids: readonly string[], out: string): Promise<Measured> {
  // The last line of a finding replays its case, which is named after its id.
  const endings = ids.map((id) => `-${id.replace(/[^\w.-]+/g, '-')}.json`);
  const isWanted = (line: string): boolean => endings.some((ending) => line.includes(ending));
  const command = [join(checkout, CLI), 'races', `./${basename(file)}`, '--workers', '1', '--out', resolve(out, name)];
  const measured = await measure(command, { cwd: dirname(file), cpuSecondsMax, isWanted });
  if (OF_A_RESULT.includes(measured.exitCode) || measured.cpuSeconds >= cpuSecondsMax) return measured;
  throw new UsageError(`the build '${name}' has failed on ${file}:\n${measured.stderr}`);
}

function rowOf({ name, cpuSecondsMax }: Build, { lineSeconds, cpuSeconds, peakBytes, exitCode }: Measured): string {
  const found = lineSeconds === undefined ? 'not printed' : `${lineSeconds.toFixed(1)} s`;
  const whole = exitCode === null ? `over ${cpuSecondsMax} s` : `${cpuSeconds.toFixed(1)} s`;
  return `| ${name} | ${found} | ${whole} | ${(peakBytes / 1e9).toFixed(2)} GB |`;
}

async function main(temporary: string): Promise<void> {
  const { values, positionals } = parseArgs({ options: FLAGS, allowPositionals: true });
  const [file, ...ids] = positionals;
  if (file === undefined || ids.length === 0) throw new UsageError(`name a description and the id of a finding: ${USAGE}`);
  if (!existsSync(file)) throw new UsageError(`there is no file '${file}'; name a description of races`);
  if (process.platform !== 'linux') throw new UsageError('this benchmark reads /proc; run it on Linux');

  // It runs first, so that only the other build can gain from shared caches.
  const builds: Build[] = [{ name: 'current', checkout: packageRoot(), cpuSecondsMax: wholeNumber('limit', values.limit, 1, LIMIT_MAX) }];
  if (process.env['KELPIE_BEFORE'] !== undefined) builds.push(buildBefore(values['limit-before'] ?? values.limit));

  console.log(`| Build | CPU time until ${ids[0]} | CPU time of the search | Peak memory |\n| --- | --- | --- | --- |`);
  for (const build of builds) console.log(rowOf(build, await search(build, file, ids, values.out ?? temporary)));
}

const temporary = mkdtempSync(join(tmpdir(), 'kelpie-dst-bench-'));
try {
  await main(temporary);
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 2;
} finally {
  rmSync(temporary, { recursive: true });
}
