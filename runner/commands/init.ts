/** `init`: a first simulation, its test, a config and a CI workflow in the user's project. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import type { InferredOptionTypes } from 'yargs';
import { decodeText, parseJson } from '../../src/text/text-file.js';
import { OWNER_ONLY, unwritten } from '../files/write-whole.js';
import { printText } from '../output/print.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Command, Help } from './command.js';
import { flagWords, pathWord, shellCommand, toolCommand } from '../../reports/shell-command.js';
import { CONFIG_NAMES } from '../cases/config-file.js';
import { simulationFilesLike } from '../cases/simulation-files.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { findProgram, installationOf, type ServerBinary } from '../../src/servers/lockstep/programs.js';
import { once } from './flags.js';
import { missingText, type Source } from '../init/missing.js';
import { CALLS_TEST } from '../init/calls-draft.js';
import { serverBinaries } from '../init/draft-servers.js';
import { type FirstRaces, firstRaces } from '../init/races-draft.js';
import { interruptible } from '../signals/interrupt.js';
import { record } from '../races/init/record.js';
import { type Job, racesJob, recordedRacesJob, type Repository, repositoryOf, stormJob, workflowOf } from '../init/workflow.js';
import { WORKLOAD_FILES, WORKLOAD_PATH } from '../init/workload-draft.js';
import { servicePackages } from '../init/service-packages.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { noteSecrets } from '../../src/core/secrets/known-secrets.js';
import { masked } from '../../reports/credentials.js';

const SIMULATION = `import { type HostContext, simulation } from 'kelpie-dst';

export default simulation('no increment is lost', async (sim) => {
  let count = 0;
  sim.host('server', (host) => host.handle(() => ++count));
  const client = (host: HostContext) => host.request('server', 'add');
  await Promise.all(['ann', 'ben'].map((name) => sim.host(name, client).finished));
  sim.assert(count === 2, \`two clients added 1 each, but the counter is \${count}\`);
});
`;

const TEST = `import { simTest } from 'kelpie-dst/vitest';
import counter from './counter.sim.js';

simTest(counter, { seeds: 100 });
`;

const SIMULATION_FILES = [
  ['sim/counter.sim.ts', SIMULATION, 'a server with a counter, and two clients'],
  ['sim/counter.test.ts', TEST, 'the same simulation as a test of Vitest'],
  ['sim/pool.test.ts', CALLS_TEST, 'a test whose seeds generate the calls on a small pool'],
] as const;

const CONFIG = `import { defineConfig } from 'kelpie-dst';

export default defineConfig({
  // The simulations that the commands run when none is named.
  scenarios: ['**/*.sim.*'],
});
`;

const JEST_ADVICE = `
Jest cannot run the tests in sim/. Add "/sim/" to its testPathIgnorePatterns, or replace simTest with check,
as in node_modules/kelpie-dst/docs/simulations/test-runners.md.
`;

const RECORDED_ADVICE = `The description and its data hold rows and tokens, so .gitignore now lists them.
The workflow records again at each commit. Add the database of your tests to it.`;

const MASKED_ADVICE = '\nIts test command has *** in place of each credential. Take those from the secrets of your repository.';

interface Manifest {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

const INIT_FLAGS = {
  races: {
    type: 'string',
    describe:
      "Write only a description and a CI workflow for 'races', of the service with this entry module; by default that of the script 'start'",
    // Without a value, it is empty.
    coerce: (value: string | readonly string[] | undefined) => (value === '' ? value : once('races')(value)),
  },
  record: {
    type: 'string',
    requiresArg: true,
    describe: "With --races: run this test command, such as 'npm test', and describe its requests with the rows that they ran on",
    coerce: once('record'),
  },
  strict: { type: 'boolean', describe: 'With --record: exit with 2 unless each request responds in the simulator as in the tests' },
  workload: { type: 'boolean', describe: 'Write a workload for a distributed system instead of the first simulation and its test' },
} as const;

const INIT_HELP: Help<keyof typeof INIT_FLAGS> = {
  groups: {
    'What to write': ['workload', 'races', 'record', 'strict'],
  },
  common: ['workload', 'races', 'record'],
  examples: [
    ['init', 'in the project itself'],
    ['init --workload', 'to test a guarantee of several nodes'],
    ['init --races', "to look for races in what 'npm start' runs"],
    ['init --races ./server.ts', 'or in the service with this entry module'],
    ['init --races --record "npm test"', 'with the requests of your tests'],
  ],
};

export const initCommand: Command<InferredOptionTypes<typeof INIT_FLAGS> & { readonly folder: string }> = {
  flags: INIT_FLAGS,
  help: INIT_HELP,
  builder: (yargs) =>
    yargs
      .positional('folder', { type: 'string', default: '.', describe: 'Directory of the project, which has its package.json' })
      .options(INIT_FLAGS),
  handler: async ({ folder, races, record: tests, workload = false, strict = false }) => {
    if (workload && races !== undefined) throw new UsageError('--workload and --races write different files; run init once with each');
    if (tests !== undefined && (races === undefined || tests.trim() === ''))
      throw new UsageError('--record needs --races and a command, as in: init --races --record "npm test"');
    if (strict && tests === undefined) throw new UsageError('--strict checks a recording; add --races and --record, or leave it out');
    if (races === undefined) printText(init(folder, workload));
    else printText(await (tests === undefined ? initDraft(folder, races) : initRecorded(folder, races, tests, strict)));
  },
};

/** Empty if the program is installed. */
function installCommands(binary: ServerBinary): Promise<readonly string[]> {
  const { command, assignment } = installationOf(binary);
  return findProgram(binary).then(
    () => [],
    () => [command, `export ${assignment}`],
  );
}

function packagesOf(directory: string): Readonly<Record<string, string>> {
  const { dependencies, devDependencies, optionalDependencies } = manifestOf(directory);
  return { ...dependencies, ...optionalDependencies, ...devDependencies };
}

/** In a workspace, the root may list it. */
function sourceOf(project: string, { installIn }: Repository): Source | undefined {
  for (const directory of [project, installIn].filter((one) => existsSync(join(one, 'package.json')))) {
    const version = packagesOf(directory)['kelpie-dst'];
    if (typeof version === 'string') return { directory, version };
  }
  return undefined;
}

interface Preparation {
  /** What a fresh runner would lack. */
  readonly missing: string;
  /** They lead to the project, and install what it lacks. */
  readonly commands: readonly string[];
}

/** Call it after writing the workflow. @param packages those to install besides kelpie-dst */
function preparationOf(folder: string, job: Job, workflow: string, packages: readonly string[]): Preparation {
  const project = resolve(folder);
  const repository = repositoryOf(project);
  const source = sourceOf(project, repository);
  const isInstalled = source !== undefined;
  // The package is in no registry, so a project without it gets a tarball of the copy that is running.
  const tarball = `./kelpie-dst-${manifestOf(packageRoot()).version}.tgz`;
  const added = isInstalled ? packages : [tarball, ...packages];
  const commands = [
    ...(project === process.cwd() ? [] : [['cd', pathWord(folder)]]),
    ...(isInstalled ? [] : [['npm', 'pack', '--silent', packageRoot()]]),
    ...(added.length === 0 ? [] : [[...repository.manager.add, ...added]]),
  ];
  return {
    missing: missingText({ repository, job, workflow, isInstalled, source: source ?? { directory: project, version: tarball } }),
    commands: commands.map(shellCommand),
  };
}

const indented = (commands: readonly string[]): string => commands.map((one) => `  ${one}\n`).join('');

function initDraft(directory: string, entry: string): Promise<string> {
  manifestOf(directory);
  const draft = firstRaces(resolve(directory), entry);
  return initRaces(directory, draft, racesJob(draft.path, draft.binaries), 'Complete its requests, and try it');
}

async function initRecorded(directory: string, entry: string, tests: string, isStrict: boolean): Promise<string> {
  manifestOf(directory);
  const project = resolve(directory);
  const recorded = await interruptible((signal) => record(project, entry, tests, signal));
  if (isStrict && !recorded.isProved) process.exitCode = EXIT.usage;
  // The workflow goes into Git.
  noteSecrets('', tests);
  const shown = masked(` ${tests}`).slice(1);
  const recording = toolCommand('init', ...flagWords('races', recorded.entry), ...flagWords('record', shown));
  const job = recordedRacesJob(recorded.pathInClone, recorded.binaries, recording);
  const next = `${RECORDED_ADVICE}${shown === tests ? '' : MASKED_ADVICE}\n\nTry it`;
  return `${recorded.summary}\n${await initRaces(directory, recorded, job, next, OWNER_ONLY)}\n${recorded.proof}`;
}

/**
 * @param next introduces the commands
 * @param mode of the description
 */
async function initRaces(
  directory: string,
  { path, text, servers, binaries }: FirstRaces,
  job: Job,
  next: string,
  mode?: number,
): Promise<string> {
  const installed = packagesOf(directory);
  const project = resolve(directory);
  const advice = path.endsWith('.ts') ? buildAdvice(directory, JSON.stringify(path)) : '';
  const workflow = workflowOf(project, repositoryOf(project), job);
  const files = [
    { path, text },
    { ...workflow, path: relative(project, workflow.path) },
  ];
  const lines = files.map(
    (file) => `  ${write(join(directory, file.path), file.text, file.path === path ? mode : undefined)}  ${exact(file.path)}\n`,
  );
  const preparation = preparationOf(directory, job, workflow.path, []);
  const commands = [
    ...preparation.commands,
    ...servers.flatMap(({ peer }) => (peer === undefined || installed[peer.name] !== undefined ? [] : [peer.install])),
    ...(await Promise.all(binaries.map(installCommands))).flat(),
    toolCommand('races', `./${path}`),
  ];
  return `${lines.join('')}${advice}${preparation.missing}\n${next}:\n${indented(commands)}`;
}

/** Whether it has one besides those that `init` writes. */
function hasOwnSimulation(project: string): boolean {
  const samples = [...SIMULATION_FILES, ...WORKLOAD_FILES].map(([path]) => join(project, path));
  return simulationFilesLike('**', project).some((path) => !samples.includes(path));
}

function trialsOf(isWorkload: boolean, hasSamples: boolean): readonly string[] {
  if (hasSamples) return [toolCommand('run', '--scenario', './sim/counter.sim.ts'), 'npx vitest run sim'];
  return [toolCommand('storm', ...(isWorkload ? ['--scenario', `./${WORKLOAD_PATH}`] : []), '--seeds', '20')];
}

function init(folder: string, isWorkload: boolean): string {
  const installed = packagesOf(folder);
  const project = resolve(folder);
  const hasSamples = !isWorkload && !hasOwnSimulation(project);
  const job = stormJob(serverBinaries(servicePackages(project)), hasSamples);
  const workflow = workflowOf(project, repositoryOf(project), job);
  const files = [
    ...(isWorkload ? WORKLOAD_FILES : []),
    ...(hasSamples ? SIMULATION_FILES : []),
    [CONFIG_NAMES.find((name) => existsSync(join(folder, name))) ?? 'kelpie-dst.config.ts', CONFIG, 'tells the commands what to run'],
    [relative(project, workflow.path), workflow.text, 'ten minutes of fixed seeds for every commit, and new ones every night'],
  ] as const;
  const width = Math.max(...files.map(([path]) => path.length));
  const lines = files.map(([path, text, summary]) => `  ${write(join(folder, path), text)}  ${exact(path).padEnd(width)}  ${summary}\n`);
  const { missing, commands } = preparationOf(
    folder,
    job,
    workflow.path,
    hasSamples && installed['vitest'] === undefined ? ['vitest'] : [],
  );
  return [
    ...lines,
    buildAdvice(folder, `${isWorkload || hasSamples ? '"sim" and ' : ''}"kelpie-dst.config.ts"`),
    hasSamples && installed['jest'] !== undefined ? JEST_ADVICE : '',
    missing,
    '\nTry it:\n',
    indented([...commands, ...trialsOf(isWorkload, hasSamples)]),
  ].join('');
}

/** Without `include`, as in a NestJS project, tsc also builds the new files. Its root then moves up, and its output with it. */
function buildAdvice(folder: string, names: string): string {
  const configs = ['tsconfig.build.json', 'tsconfig.json'].filter((name) => existsSync(join(folder, name)));
  const text = configs.map((name) => decodeText(readFileSync(join(folder, name)))).join('\n');
  if (!/^[^/\n]*"outDir"/m.test(text) || /"(?:include|files)"\s*:/.test(text)) return '';
  return `\nAdd ${names} to "exclude" in ${configs[0]}. Otherwise your next build can move dist/main.js to dist/src/main.js.\n`;
}

function manifestOf(folder: string): Manifest {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) throw new UsageError(`there is no '${path}'; run 'npm init -y' first, or name the directory of your project`);
  try {
    return parseJson(decodeText(readFileSync(path))) as Manifest;
  } catch (error) {
    throw new UsageError(`'${path}' is not JSON (${String(error)}); correct it first`);
  }
}

/** Never replaces a file. Throws UsageError where the folder cannot be written. */
function write(path: string, text: string, mode?: number): 'written' | 'kept   ' {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { flag: 'wx', ...(mode !== undefined && { mode }) });
    return 'written';
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(path)) return 'kept   ';
    // After a short write, a part of it may be there, and the next call would keep that.
    if ((error as NodeJS.ErrnoException).syscall === 'write') rmSync(path, { force: true });
    throw unwritten(path, 'file', error);
  }
}
