/** The GitHub workflow that `init` writes, for a project that may be one package of a larger repository. */
import { existsSync, readFileSync } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { up as upwards } from 'empathic/walk';
import { toolCommand } from '../../reports/shell-command.js';
import { installationOf, type ServerBinary } from '../../src/servers/lockstep/programs.js';
import { unpinnedPnpmOf } from './pnpm-release.js';
import { expressionString, globOf, withoutExpressions, yamlOf } from './workflow-text.js';

interface PackageManager {
  readonly lock: string;
  /** Installs what the lock file says. */
  readonly install: string;
  /** Adds development dependencies. */
  readonly add: readonly string[];
  /** Where it really keeps PGlite, if `node_modules` has only a link. */
  readonly pgliteIn?: string;
}

const UNSAFE_IN_NAME = /[^\p{L}\p{N}_.-]+/gu;
const NODE_MAJOR = Number.parseInt(process.versions.node, 10);
/** Node comes without it. `--force` replaces the `yarn` that the runner has installed. */
const COREPACK = 'npm install --global --force corepack && corepack enable';

const BEFORE_RECORDING = `      # Start the database of your tests here, and set their variables, as the job that runs them does.
      # The recording and the findings hold rows and tokens, so nothing is uploaded.
`;

const WITH_SCHEDULE = `on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'`;
const HAS_SPECS = `npx kelpie-dst list scenarios --json | jq -e 'any(.ownSpecs != [])'`;
/** Without a spec, `--tlc` would be an error. */
const USE_TLC = `if ${HAS_SPECS}; then npx kelpie-dst spec install-tlc && echo TLC=--tlc >> $GITHUB_ENV; fi`;
const REPLAY_CASES = `git ls-files -z 'sim/cases/*.json' | xargs -0 -r -n 1 npx kelpie-dst replay`;

const NPM: PackageManager = { lock: 'package-lock.json', install: 'npm ci', add: ['npm', 'install', '--save-dev'] };
const PNPM_INSTALL = 'pnpm install --frozen-lockfile';
const PNPM: PackageManager = {
  lock: 'pnpm-lock.yaml',
  install: `${COREPACK} && ${PNPM_INSTALL}`,
  add: ['pnpm', 'add', '--save-dev'],
  pgliteIn: 'node_modules/.pnpm/@electric-sql+pglite@*/node_modules',
};
const MANAGERS: readonly PackageManager[] = [
  NPM,
  PNPM,
  { lock: 'yarn.lock', install: `${COREPACK} && yarn install --immutable`, add: ['yarn', 'add', '--dev'] },
];

export interface Repository {
  /** The root of the git repository; the project itself outside of one. */
  readonly root: string;
  readonly manager: PackageManager;
  /** The directory of the lock file. */
  readonly installIn: string;
}

/** Unless package.json names a release, Corepack takes the newest, which may reject the project's settings. */
function pnpmIn(directory: string): PackageManager {
  const major = unpinnedPnpmOf(directory);
  return major === undefined ? PNPM : { ...PNPM, install: `npm install --global pnpm@${major} && ${PNPM_INSTALL}` };
}

/** @param project an absolute path */
export function repositoryOf(project: string): Repository {
  const above = upwards(project);
  const root = above.find((directory) => existsSync(join(directory, '.git'))) ?? project;
  for (const installIn of above.slice(0, above.indexOf(root) + 1)) {
    const manager = MANAGERS.find(({ lock }) => existsSync(join(installIn, lock)));
    if (manager !== undefined) return { root, manager: manager === PNPM ? pnpmIn(installIn) : manager, installIn };
  }
  return { root, manager: { ...NPM, install: 'npm install' }, installIn: project };
}

const yamlText = (text: string): string => yamlOf(withoutExpressions(text));

const pathOf = (name: string, root: string): string => join(root, '.github', 'workflows', `${name}.yml`);

/** `apps/web-api` and `apps/web/api` would have the same name, so the later one gets a number. */
function nameOf(kind: string, directory: string, root: string): string {
  const flat = (path: string): string => `${kind}-${path.replace(UNSAFE_IN_NAME, '-')}`;
  const unquoted = (yaml: string): string => yaml.replace(/^"|"$/g, '');
  const isOfOther = (path: string): boolean =>
    existsSync(path) &&
    [...readFileSync(path, 'utf8').matchAll(/working-directory: (.+)/g)].some(
      ([, other = '']) =>
        ![directory, JSON.stringify(directory), yamlText(directory)].includes(other) && flat(unquoted(other)) === flat(directory),
    );
  let name = flat(directory);
  for (let nth = 2; isOfOther(pathOf(name, root)); nth++) name = `${flat(directory)}-${nth}`;
  return name;
}

/** What a workflow runs. Unless it records, its command writes to `found`. */
export interface Job {
  readonly workflow: string;
  readonly name: string;
  readonly comment: string;
  readonly command: string;
  /** The real servers that it needs. */
  readonly binaries: readonly ServerBinary[];
  /** The command that records the description first. Such a job uploads and caches nothing, since that would hold rows and tokens. */
  readonly recording?: string;
  /** The command that runs simulation tests before `command`. The pages of their failures are uploaded. */
  readonly tests?: string;
  /** The command of a second job, which runs every night. The first one then also uses TLC, and replays the saved cases. */
  readonly search?: string;
}

/** @param hasTests whether the directory `sim` has tests of Vitest */
export const stormJob = (binaries: readonly ServerBinary[] = [], hasTests = false): Job => ({
  binaries,
  ...(hasTests && { tests: 'npx vitest run sim/ --passWithNoTests' }),
  workflow: 'simulation',
  name: 'storm',
  comment: 'Each change is judged on fixed seeds and saved cases. New seeds run every night, so an old, rare bug blocks no change.',
  command: 'npx kelpie-dst storm --budget 10m --out found $TLC',
  search: 'npx kelpie-dst storm --seeds 10000 --budget 20m --from "${GITHUB_RUN_ID}0000" --out found',
});

/** Each description gets a workflow of its own. @param description its file name */
export const racesJob = (description: string, binaries: readonly ServerBinary[] = []): Job => ({
  binaries,
  workflow: `races-${description.replace(/\.races\.\w+$/, '').replace(UNSAFE_IN_NAME, '-')}`,
  name: 'races',
  comment: 'Searches the service for races and partial writes at every commit. Each finding has a case that replays it.',
  command: toolCommand('races', `./${description}`, '--budget', '20m', '--out', 'found'),
});

/** It keeps the default directory for findings, which Git ignores like the recording. @param recording the command that writes the description */
export function recordedRacesJob(description: string, binaries: readonly ServerBinary[], recording: string): Job {
  const job = racesJob(description, binaries);
  return { ...job, workflow: `${job.workflow}-recorded`, command: toolCommand('races', `./${description}`, '--budget', '20m'), recording };
}

/** Compiled modules, prepared databases and graphs of specs. The arguments are relative to the repository. */
function cachePaths(project: string, installIn: string, manager: PackageManager): string {
  const below = (directory: string, glob: string): string => (directory === '' ? glob : `${withoutExpressions(globOf(directory))}/${glob}`);
  const packages = [project, installIn].map((directory) => below(directory, 'node_modules'));
  // The databases lie beside the real path of PGlite.
  if (manager.pgliteIn !== undefined) packages.push(below(installIn, manager.pgliteIn));
  const paths = [...new Set(packages)].map((directory) => `${directory}/.cache/kelpie-dst*`);
  return ['|', ...paths, '~/.cache/kelpie-dst'].join('\n            ');
}

function serverSteps({ binaries }: Job): string {
  if (binaries.length === 0) return '';
  const installs = binaries
    .map(installationOf)
    .map(({ command, assignment }) => `run: ${command} && echo "${assignment}" >> "$GITHUB_ENV"`);
  return ['uses: mamba-org/setup-micromamba@v3', ...installs].map((step) => `\n      - ${step}`).join('');
}

/** Each package of a repository gets a workflow of its own. */
export function workflowOf(
  project: string,
  { root, manager, installIn }: Repository,
  job: Job,
): { readonly path: string; readonly text: string } {
  const fromRoot = (directory: string): string => relative(root, directory).replaceAll(sep, '/');
  const workingIn = (directory: string): string =>
    directory === root ? '' : `\n        working-directory: ${yamlText(fromRoot(directory))}`;
  const name = project === root ? job.workflow : nameOf(job.workflow, fromRoot(project), root);
  const paths = cachePaths(fromRoot(project), fromRoot(installIn), manager);
  const lock = globOf(posix.join(fromRoot(installIn), manager.lock));
  const key = `kelpie-dst-${name}-\${{ hashFiles(${expressionString(lock)}) }}-`;
  const head = `# ${job.comment}
name: ${name}
${job.search === undefined ? 'on: [push, pull_request]' : WITH_SCHEDULE}

permissions:
  contents: read

jobs:
`;
  const start = (id: string, condition?: string): string => `  ${id}:${condition === undefined ? '' : `\n    if: ${condition}`}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          # Programs that use fetch have other traces on another major version.
          node-version: ${NODE_MAJOR}
      - run: ${manager.install}${workingIn(installIn)}${serverSteps(job)}
`;
  const run = (command: string): string => `      - run: ${yamlText(command)}${workingIn(project)}\n`;
  if (job.recording !== undefined)
    return { path: pathOf(name, root), text: head + start(job.name) + BEFORE_RECORDING + run(job.recording) + run(job.command) };
  const steps = (
    id: string,
    ...commands: readonly string[]
  ): string => `      # Prepared databases and compiled modules. This must follow the installation, which may delete node_modules.
      - uses: actions/cache/restore@v6
        with:
          path: ${paths}
          key: ${yamlOf(`${key}\${{ github.sha }}`)}
          restore-keys: ${yamlOf(key)}
${commands.map(run).join('')}      - uses: actions/cache/save@v6
        if: \${{ !cancelled() }}
        with:
          path: ${paths}
          key: ${yamlOf(`${key}\${{ github.sha }}`)}
      # A job that runs out of time is cancelled.
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: ${id}
          path: ${yamlText(globOf(posix.join(fromRoot(project), 'found')))}
`;
  if (job.search === undefined) return { path: pathOf(name, root), text: head + start(job.name) + steps(job.name, job.command) };
  const pages = `      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: pages
          path: ${yamlText(globOf(posix.join(fromRoot(project), '.kelpie-dst', 'pages')))}
          include-hidden-files: true
          if-no-files-found: ignore
`;
  const commands = [USE_TLC, ...(job.tests === undefined ? [] : [job.tests]), job.command, REPLAY_CASES];
  const gate = start(job.name, "github.event_name != 'schedule'") + steps(job.name, ...commands) + (job.tests === undefined ? '' : pages);
  const search = start('search', "github.event_name == 'schedule'") + steps('search', job.search);
  return { path: pathOf(name, root), text: `${head}${gate}\n${search}` };
}
