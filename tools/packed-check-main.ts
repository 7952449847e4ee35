/**
 * `npm run check -- packed`: installs the packed package into an empty project, as its users do, and tries there what the documents show. Every
 * `ts` block that imports the package and every example of the reference must compile in a strict project, and the first test of the guide to
 * test runners must print what the page says. The stored samples of each release must open with it.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { mixOf, scenarioOfSeed } from '../runner/cases/seed-scenario.js';
import { catalogue } from '../scenarios/deployed/built-in-catalogue.js';
import { pack } from './pack.js';
import { exampleModules } from './reference/examples.js';
import { modulesOf, writeModules, writtenPages } from './reference/manual.js';

const root = join(import.meta.dirname, '..', '..');
const { devDependencies, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, unknown>>;
};
const TEST_GUIDE = 'docs/simulations/test-runners.md';
const PACKAGES = ['vitest', 'typescript', '@types/node', 'pg', '@types/pg', 'ioredis', '@electric-sql/pglite', 'fauxqs'];
/** Stored cases have a server's responses to exactly the commands that these versions send. */
const RECORDED_DRIVERS = ['mysql2@3.27.0', 'mongodb@7.9.1'];
const TSCONFIG = {
  compilerOptions: {
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    module: 'NodeNext',
    target: 'ES2022',
    noEmit: true,
    types: ['node'],
  },
};

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-packed-'));
const run = (cwd: string, command: string, ...args: readonly string[]): string =>
  execFileSync(command, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

function install(name: string, ...args: readonly string[]): string {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true }');
  run(project, 'npm', 'install', '--no-audit', '--no-fund', ...args);
  return project;
}

try {
  const packed = pack(root, folder);
  const wanted = PACKAGES.map((name) => `${name}@${devDependencies[name] ?? 'latest'}`);

  const project = install('project', packed, ...wanted, ...RECORDED_DRIVERS);
  process.env['XDG_CACHE_HOME'] = join(folder, 'cache');
  run(project, 'npx', 'kelpie-dst', 'run', '--seed', '42');
  if (existsSync(join(folder, 'cache', 'kelpie-dst'))) throw new Error('the first run explored a spec, whose graph must be in the package');
  run(project, 'npx', 'kelpie-dst', 'init');

  const guide = readFileSync(join(root, TEST_GUIDE), 'utf8');
  const [first = ''] = modulesOf(root, TEST_GUIDE);
  const [, shown = ''] = /^```text\n([\s\S]*?)^```$/m.exec(guide) ?? [];
  writeFileSync(join(project, 'counter.test.ts'), first);
  const tested = spawnSync('npx', ['vitest', 'run', '--root', '.', 'counter.test.ts'], { cwd: project, encoding: 'utf8' });
  const printed = stripVTControlCharacters(`${tested.stdout}${tested.stderr}`);
  if (!printed.includes(shown.trim())) throw new Error(`${TEST_GUIDE} shows another output than its first test has:\n${printed}`);
  console.log(`${TEST_GUIDE}: its first test prints what the page shows`);

  const modules = ['README.md', ...writtenPages(root)].flatMap((page) => modulesOf(root, page));
  writeModules(project, modules);
  const examples = exampleModules(root);
  for (const [name, text] of examples) writeFileSync(join(project, name), text);
  // Without `skipLibCheck`, this fails if the package lacks a declaration that an entry reaches.
  const entries = Object.keys(exports).filter((path) => !path.endsWith('.json'));
  const imports = entries.map((path, nth) => `export * as entry${nth} from 'kelpie-dst${path.slice(1)}';\n`);
  writeFileSync(join(project, 'entries.ts'), imports.join(''));
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify(TSCONFIG));
  run(project, 'npx', 'tsc', '-p', '.');
  console.log(`${modules.length} examples of the manual and ${examples.size - 1} of the reference compile in a strict project`);

  const env = { ...process.env, KELPIE_DST_PACKED_PROJECT: project };
  execFileSync('npx', ['vitest', 'run', '--project=releases', '--mode=packed'], { cwd: root, env, stdio: 'inherit' });

  const lean = install('lean', '--omit=optional', packed);
  run(lean, 'npx', 'kelpie-dst', 'run', '--seed', '42');
  // A seed whose scenario needs them.
  let seed = 0;
  while (scenarioOfSeed(seed, mixOf(catalogue)) !== 'kelpie-node') seed++;
  run(lean, 'npx', 'kelpie-dst', 'storm', '--seeds', '1', '--from', String(seed));
  console.log('the command runs without the optional packages');

  cpSync(join(project, 'node_modules', 'kelpie-dst', 'examples'), join(project, 'examples'), { recursive: true });
  run(project, 'npx', 'kelpie-dst', 'run', '--scenario', './examples/job-queue/job-queue.sim.ts', '--seed', '1');
  console.log('an example runs after it is copied from the package');
} finally {
  rmSync(folder, { recursive: true });
}
