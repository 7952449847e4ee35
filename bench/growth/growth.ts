/** Ten times the work should take about ten times as long. Each input gets a process of its own. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../../runner/tla/model-checkers/package-root.js';
import type { BenchRow } from '../bench.js';

const RATIO_MAX = 15;

export async function growth(): Promise<readonly BenchRow[]> {
  const directory = join(packageRoot(), 'bench/growth');
  const { inputs } = (await import(pathToFileURL(join(directory, 'inputs.js')).href)) as { readonly inputs: object };
  return Object.keys(inputs).map((name) => {
    const printed = execFileSync(process.execPath, ['measure.js', name], { cwd: directory, encoding: 'utf8' });
    const { usual, tenfold } = JSON.parse(printed) as { readonly usual: number; readonly tenfold: number };
    return { bench: name, ours: tenfold, unit: 'ms', against: 'a tenth of the size', theirs: usual, goal: RATIO_MAX, lessIsBetter: true };
  });
}
