/** `npm run check -- drills [FLAG...]`: a storm of all drills. The default storm has too few of their seeds to show an expectation that fails in some. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { packageRoot } from '../runner/tla/model-checkers/package-root.js';
import { isDrill } from '../scenarios/drills/rig/drill.js';
import { scenarios } from '../scenarios/index.js';

const SEEDS = 30;

const drills = scenarios.filter(isDrill).flatMap(({ id }) => ['--scenario', id]);
const command = [join(packageRoot(), 'dist/runner/cli.js'), 'storm', ...drills, '--seeds', `${SEEDS}`, ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, command, { stdio: 'inherit' }).status ?? 1;
