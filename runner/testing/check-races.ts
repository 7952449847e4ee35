/** `checkRaces`: the command `races` as the body of a test. It runs in a process of its own, so any test runner will do. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join, relative, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RacesReport } from '../races/report/races-report.js';
import { findingText, summaryText } from '../races/report/races-text.js';
import { checkOptions, type OptionNames } from '../../src/core/options.js';
import { UsageError } from '../../src/core/usage-error.js';
import { fileOfRaces } from '../../src/races/definition.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { exact } from '../../src/core/secrets/exact-text.js';

/** As the flags of `kelpie-dst races`. */
export interface CheckRacesOptions {
  readonly only?: readonly string[];
  readonly seed?: number;
  readonly triples?: number;
  readonly workers?: number;
  /** Stops at the first error that is not accepted. */
  readonly failFast?: boolean;
  /** With `warning`, a warning fails the test too. */
  readonly failOn?: 'error' | 'warning';
  /** Starts the app again for every trial. */
  readonly cold?: boolean;
}

const OPTIONS: OptionNames<CheckRacesOptions> = {
  only: true,
  seed: true,
  triples: true,
  workers: true,
  failFast: true,
  failOn: true,
  cold: true,
};

const flagOf = (option: string): string => `--${option.replace(/[A-Z]/g, '-$&').toLowerCase()}`;

/** Its message says everything, so a stack of the tool would only hide it. */
class RacesFound extends Error {
  override readonly name = 'RacesFound';
  override readonly stack = `${this.name}: ${this.message}`;
}

export async function runRaces(races: string | object, options: CheckRacesOptions, test: string | undefined): Promise<RacesReport> {
  checkOptions('checkRaces', options, OPTIONS);
  const file = typeof races === 'string' ? resolve(dirname(test ?? '.'), races) : fileOfRaces(races);
  if (file === undefined || file === test)
    throw new UsageError("checkRaces needs the description in a file of its own; pass its path, as in checkRaces('./shop.races.js')");
  const flags = Object.entries(options).flatMap(([name, value]) => [value ?? []].flat().map((one) => `${flagOf(name)}=${String(one)}`));
  const command = [join(packageRoot(), 'dist', 'runner', 'cli.js'), 'races', `./${relative(process.cwd(), file)}`, '--json', ...flags];
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'pipe'], env: process.env });
  const end = (): void => void child.kill();
  process.once('exit', end);
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  process.off('exit', end);
  if (!output.includes('"findings"')) throw new UsageError(errors.replace(/^kelpie-dst: /, '').trim());
  const report = JSON.parse(output) as RacesReport;
  for (const named of [report.acceptedFile, ...report.findings.flatMap(({ reproduce }) => reproduce ?? [])]) exact(named);
  if (report.verdict === 'pass') {
    for (const caveat of report.caveats) console.warn(`${report.file}: caveat: ${caveat.text}`);
    for (const note of report.unmatched) console.warn(`${report.file}: note: ${note}`);
    return report;
  }
  const open = report.findings.filter(({ accepted }) => accepted === undefined);
  throw new RacesFound(`${report.file}\n\n${open.map((finding) => findingText(finding, false)).join('')}${summaryText(report)}`);
}
