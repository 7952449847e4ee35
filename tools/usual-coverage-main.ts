/** `npm run generate -- coverage`: runs a default storm from a fresh seed, and writes how often it reached each goal and fired each fault. */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StormReport } from '../reports/storm-report.js';
import { packageRoot } from '../runner/tla/model-checkers/package-root.js';
import type { UsualCoverage } from '../src/core/catalogue.js';

const SEEDS = 2_000;
const FIRST_SEED_MAX = 2 ** 32;
const REPORT_BYTES_MAX = 2 ** 26;

const root = packageRoot();
const path = join(root, 'scenarios/shared/builders/usual-coverage.ts');

function storm(): string {
  const words = ['storm', '--seeds', String(SEEDS), '--from', String(randomInt(FIRST_SEED_MAX)), '--json'];
  // Its exit code may be due to the figures that it replaces.
  return spawnSync(process.execPath, [join(root, 'dist/runner/cli.js'), ...words], {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: REPORT_BYTES_MAX,
  }).stdout;
}

// The argument is the `report.json` of a default storm that has already run.
const [given] = process.argv.slice(2);
const report = JSON.parse(given === undefined ? storm() : readFileSync(given, 'utf8')) as StormReport;
if (report.coverage.unexplained === undefined) throw new Error(`this is no default storm of 1000 seeds or more: ${report.coverage.rule}`);
const usual: UsualCoverage = {
  runs: report.seeds,
  goals: report.sometimes,
  faults: Object.fromEntries(report.faults.map(({ id, seedsFired }) => [id, seedsFired])),
};
writeFileSync(
  path,
  `/** Written by \`npm run generate -- coverage\`, from the default storm that begins at seed ${report.from}. */
import type { UsualCoverage } from '../../../src/core/catalogue.js';

export const usualCoverage: UsualCoverage = ${JSON.stringify(usual, undefined, 2)};
`,
);
execFileSync('npx', ['biome', 'format', '--write', path], { cwd: root, stdio: 'inherit' });
for (const { reproduce } of report.failures) console.log(`failed: ${reproduce}`);
for (const goal of report.neverReached) console.log(`never reached: ${goal}`);
process.exitCode = report.failed === 0 ? 0 : 1;
