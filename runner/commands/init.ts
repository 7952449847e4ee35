/** `init`: a first simulation, its test and a CI workflow in the user's project. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeText, parseJson } from '../../src/real/text-file.js';
import { unwritten } from '../files/write-whole.js';
import { printText } from '../output/print.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Command } from './command.js';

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

/** Commands that install the packages of a project, by its lock file. */
const INSTALLS: Readonly<Record<string, string>> = {
  'package-lock.json': 'npm ci',
  'pnpm-lock.yaml': 'corepack enable && pnpm install --frozen-lockfile',
  'yarn.lock': 'corepack enable && yarn install --immutable',
};

const workflow = (install: string): string => `# New seeds for every commit. A failure names the seed that repeats it.
name: simulation
on: [push, pull_request]

permissions:
  contents: read

jobs:
  storm:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: ${install}
      - run: npx kelpie-dst storm --scenario ./sim/counter.sim.ts --seeds 1000 --from-git --out found
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: storm
          path: found
`;

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

export const initCommand: Command<{ folder: string }> = {
  flags: {},
  builder: (yargs) =>
    yargs
      .positional('folder', { type: 'string', default: '.', describe: 'Folder of the project, which has its package.json' })
      .example('$0 init', 'in the project itself'),
  handler: ({ folder }) => {
    printText(init(folder));
  },
};

function init(folder: string): string {
  const { dependencies, devDependencies } = manifestOf(folder);
  const installed = { ...dependencies, ...devDependencies };
  const install = Object.entries(INSTALLS).find(([lock]) => existsSync(join(folder, lock)))?.[1] ?? 'npm install';
  const files = [
    ['sim/counter.sim.ts', SIMULATION, 'a server with a counter, and two clients'],
    ['sim/counter.test.ts', TEST, 'the same simulation as a test of Vitest'],
    ['.github/workflows/simulation.yml', workflow(install), '1000 new seeds for every commit'],
  ] as const;
  const lines = files.map(([path, text, summary]) => `  ${write(join(folder, path), text)}  ${path.padEnd(34)}${summary}\n`);
  const missing = ['kelpie-dst', 'vitest'].filter((name) => installed[name] === undefined);
  return [
    ...lines,
    '\nTry it:\n',
    ...(missing.length === 0 ? [] : [`  npm install --save-dev ${missing.join(' ')}\n`]),
    '  npx kelpie-dst run --scenario ./sim/counter.sim.ts\n',
    '  npx vitest run sim\n',
  ].join('');
}

function manifestOf(folder: string): Manifest {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) throw new UsageError(`there is no '${path}'; run 'npm init -y' first, or name the folder of your project`);
  try {
    return parseJson(decodeText(readFileSync(path))) as Manifest;
  } catch (error) {
    throw new UsageError(`'${path}' is not JSON (${String(error)}); correct it first`);
  }
}

/** Never replaces a file. Throws UsageError where the folder cannot be written. */
function write(path: string, text: string): 'written' | 'kept   ' {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { flag: 'wx' });
    return 'written';
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(path)) return 'kept   ';
    // On a full disk, a part of it may be there, and the next call would keep that.
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') rmSync(path, { force: true });
    throw unwritten(path, 'file', error);
  }
}
