/** The GitHub workflow that `init` writes, for a project that may be one package of a larger repository. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';

interface PackageManager {
  readonly lock: string;
  /** Installs what the lock file says. */
  readonly install: string;
  /** Adds development dependencies. */
  readonly add: readonly string[];
}

const NODE_MAJOR = Number.parseInt(process.versions.node, 10);
/** Node 25 and later come without it. `--force` replaces the `yarn` that the runner has installed. */
const COREPACK = NODE_MAJOR < 25 ? 'corepack enable' : 'npm install --global --force corepack && corepack enable';

const NPM: PackageManager = { lock: 'package-lock.json', install: 'npm ci', add: ['npm', 'install', '--save-dev'] };
const MANAGERS: readonly PackageManager[] = [
  NPM,
  { lock: 'pnpm-lock.yaml', install: `${COREPACK} && pnpm install --frozen-lockfile`, add: ['pnpm', 'add', '--save-dev'] },
  { lock: 'yarn.lock', install: `${COREPACK} && yarn install --immutable`, add: ['yarn', 'add', '--dev'] },
];

export interface Repository {
  /** The root of the git repository; the project itself outside of one. */
  readonly root: string;
  readonly manager: PackageManager;
  /** The directory of the lock file. */
  readonly installIn: string;
}

const upwards = (directory: string): readonly string[] =>
  dirname(directory) === directory ? [directory] : [directory, ...upwards(dirname(directory))];

/** @param project an absolute path */
export function repositoryOf(project: string): Repository {
  const above = upwards(project);
  const root = above.find((directory) => existsSync(join(directory, '.git'))) ?? project;
  for (const installIn of above.slice(0, above.indexOf(root) + 1)) {
    const manager = MANAGERS.find(({ lock }) => existsSync(join(installIn, lock)));
    if (manager !== undefined) return { root, manager, installIn };
  }
  return { root, manager: { ...NPM, install: 'npm install' }, installIn: project };
}

/** A JSON string is also a YAML string. */
const yaml = (text: string): string => (/^[a-z][\w./-]*$/i.test(text) ? text : JSON.stringify(text));

const pathOf = (name: string, root: string): string => join(root, '.github', 'workflows', `${name}.yml`);

/** `apps/web-api` and `apps/web/api` would have the same name, so the later one gets a number. */
function nameOf(directory: string, root: string): string {
  const flat = (path: string): string => `simulation-${path.replace(/[^\p{L}\p{N}_.-]+/gu, '-')}`;
  const isOfOther = (path: string): boolean =>
    existsSync(path) &&
    [...readFileSync(path, 'utf8').matchAll(/working-directory: "?([^"\r\n]+)/g)].some(
      ([, other = '']) => other !== directory && flat(other) === flat(directory),
    );
  let name = flat(directory);
  for (let nth = 2; isOfOther(pathOf(name, root)); nth++) name = `${flat(directory)}-${nth}`;
  return name;
}

/** Each package of a repository gets a workflow of its own. */
export function workflowOf(project: string, { root, manager, installIn }: Repository): { readonly path: string; readonly text: string } {
  const fromRoot = (directory: string): string => relative(root, directory).replaceAll(sep, '/');
  const workingIn = (directory: string): string => (directory === root ? '' : `\n        working-directory: ${yaml(fromRoot(directory))}`);
  const name = project === root ? 'simulation' : nameOf(fromRoot(project), root);
  const text = `# Runs all simulations with new seeds for every commit. A failure names the seed that repeats it.
name: ${name}
on: [push, pull_request]

permissions:
  contents: read

jobs:
  storm:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          # Programs that use fetch have other traces on another major version.
          node-version: ${NODE_MAJOR}
      - run: ${manager.install}${workingIn(installIn)}
      - run: npx kelpie-dst storm --seeds 1000 --budget 20m --from-git --out found${workingIn(project)}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: storm
          path: ${yaml(posix.join(fromRoot(project), 'found'))}
`;
  return { path: pathOf(name, root), text };
}
