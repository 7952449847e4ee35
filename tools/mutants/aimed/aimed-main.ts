/** `npm run check -- invariants [INVARIANT...]`: prints which checks find each aimed mutant. Exits with 1 unless its invariant alone finds it in some run. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { packageRoot } from '../../../runner/spec-checking/model-checkers/package-root.js';
import { AIMED_MUTANTS, type AimedMutant } from './aimed-mutants.js';
import type * as Mutated from './fired-checks.js';

const RUNS_MIN = 24;
const RUNS_MAX = 120;
const root = packageRoot();

async function mutated({ invariant, file, original, replacement }: AimedMutant): Promise<typeof Mutated> {
  const path = join(root, 'src/kelpie', file);
  const source = readFileSync(path, 'utf8');
  if (source.split(original).length !== 2) throw new Error(`the original of the mutant for ${invariant} must occur once in ${file}`);
  const contents = source.replace(original, () => replacement);
  const outfile = join(root, '.kelpie-dst', `aimed-${invariant}.js`);
  await build({
    entryPoints: [join(root, 'tools/mutants/aimed/fired-checks.ts')],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    plugins: [
      {
        name: 'mutant',
        setup: (bundler) =>
          bundler.onLoad({ filter: /\.ts$/ }, (loaded) => (loaded.path === path ? { contents, loader: 'ts' } : undefined)),
      },
    ],
  });
  try {
    return (await import(pathToFileURL(outfile).href)) as typeof Mutated;
  } finally {
    rmSync(outfile);
  }
}

Error.stackTraceLimit = 0;
const named = process.argv.slice(2);
for (const mutant of AIMED_MUTANTS.filter(({ invariant }) => named.length === 0 || named.includes(invariant))) {
  const { invariant, scenarios } = mutant;
  const { firedChecks } = await mutated(mutant);
  const runs: (readonly string[])[] = [];
  const isDone = (): boolean => runs.length >= (runs.some((checks) => checks.includes(invariant)) ? RUNS_MIN : RUNS_MAX);
  for (let seed = 0; !isDone(); seed++) for (const scenario of scenarios) runs.push(await firedChecks(scenario, seed));
  const own = runs.filter((checks) => checks.includes(invariant));
  const alone = own.filter((checks) => checks.length === 1);
  const byOthers = runs.filter((checks) => checks.some((check) => check !== invariant));
  const others = [...new Set(byOthers.flat())].filter((check) => check !== invariant);
  console.log(
    `${invariant} (${mutant.defect}): ${own.length} of ${runs.length} runs, ${alone.length} alone; other checks in ${byOthers.length}: ${others.join(', ') || '-'}`,
  );
  if (alone.length === 0) process.exitCode = 1;
}
