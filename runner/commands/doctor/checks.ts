/** The checks of `doctor`: each looks for one program or library, and knows its purpose and how to install it. */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { NODE_MAJOR_MIN } from '../../../src/node/node-version.js';
import { inPlaceDrain } from '../../../src/sim/kernel/drain.js';
import { API_VERSION } from '../../../src/real/fdb-database.js';
import { findClusterFile, loadFdbModule } from '../../../src/real/fdb-module.js';
import { findProgram, installAdvice, MONGOD, MYSQLD, type ServerBinary } from '../../../src/servers/lockstep/programs.js';
import { embeddedChecker } from '../../tla/model-checkers/embedded.js';
import { findTlc, tlcVersion } from '../../tla/model-checkers/tlc.js';
import { messageOf } from '../../../src/core/values.js';

export interface Finding {
  readonly id: string;
  readonly found: boolean;
  /** Version or path; empty when unknown. */
  readonly version: string;
  /** Whether kelpie-dst does not work without it. */
  readonly required: boolean;
  readonly purpose: string;
  /** How to install it; empty when it was found. */
  readonly remedy: string;
  /** Why it was not found; otherwise empty. */
  readonly problem: string;
}

/** Access to the machine, which tests replace. */
export interface Host {
  readonly nodeVersion: string;
  /** Resolves to the output of a program, stdout and stderr. Rejects when it cannot be started or fails. */
  run(program: string, args: readonly string[]): Promise<string>;
  load(name: string): Promise<unknown>;
  /** The file of an installed package. */
  resolve(name: string): string;
  readonly environment: NodeJS.ProcessEnv;
}

const RUN_MS_MAX = 20_000;

export const thisHost: Host = {
  nodeVersion: process.versions.node,
  environment: process.env,
  load: (name) => import(name),
  resolve: (name) => createRequire(import.meta.url).resolve(name),
  run: (program, args) =>
    new Promise((resolve, reject) => {
      execFile(program, args, { timeout: RUN_MS_MAX }, (error, stdout, stderr) => {
        if (error === null) resolve(`${stdout}${stderr}`);
        else reject(error);
      });
    }),
};

interface Check {
  readonly id: string;
  readonly required: boolean;
  readonly purpose: string;
  readonly remedy: string;
  /** Resolves to the version. Rejects with the reason when it is missing. */
  look(host: Host): Promise<string>;
}

const NODE_VERSIONS = `${NODE_MAJOR_MIN} or later`;

/** The first version number in the output of a program. */
const versionIn = (text: string): string => /\d+(?:\.\d+)+(?:[-+_.]\w+)*/.exec(text)?.[0] ?? text.trim().split('\n')[0] ?? '';

const CHROMIUMS = ['chromium', 'chromium-browser', 'google-chrome'];

/** Selects the API version of FoundationDB. If the client library is too old for it, that ends the process, so it has one of its own. */
async function selectApiVersion({ run, resolve }: Host): Promise<void> {
  const script = `require(process.argv[1]).setAPIVersion(${API_VERSION}, ${API_VERSION})`;
  try {
    await run(process.execPath, ['-e', script, resolve('foundationdb')]);
  } catch (error) {
    const reasons = messageOf(error).trim().split('\n');
    throw new Error(
      `FoundationDB's client library (libfdb_c) refuses API version ${API_VERSION}, so it is older than 7.1: ${reasons.at(-1)}`,
      { cause: error },
    );
  }
}

async function firstOf(host: Host, programs: readonly string[]): Promise<string> {
  for (const program of programs) {
    const printed = await host.run(program, ['--version']).catch(() => undefined);
    if (printed !== undefined) return versionIn(printed);
  }
  throw new Error(`none of ${programs.join(', ')} can be started`);
}

const serverCheck = (binary: ServerBinary, maker: string): Check => ({
  id: binary.name,
  required: false,
  purpose: `hosts that run ${maker}()`,
  remedy: installAdvice(binary),
  look: async ({ environment, run }) => (await findProgram(binary, environment, run)).version,
});

const CHECKS: readonly Check[] = [
  {
    id: 'node',
    required: true,
    purpose: 'everything',
    remedy: `install Node.js ${NODE_VERSIONS}`,
    look: async ({ nodeVersion }) => {
      if (Number.parseInt(nodeVersion, 10) >= NODE_MAJOR_MIN) return nodeVersion;
      throw new Error(`this is Node.js ${nodeVersion}, and kelpie-dst needs ${NODE_VERSIONS}`);
    },
  },
  {
    id: 'drain',
    required: false,
    purpose: 'running promise callbacks without a turn of the event loop, which makes runs about five times as fast',
    remedy: 'nothing to do; runs give the same results, only slower',
    look: async () => {
      // Its self-test works only in a macrotask.
      const drain = await new Promise((resolve) => setImmediate(() => resolve(inPlaceDrain())));
      if (drain === undefined) throw new Error('this Node.js does not drain microtasks on demand');
      return 'available';
    },
  },
  {
    id: 'lmdb',
    required: false,
    purpose: 'the embedded store of real nodes (kelpie-node)',
    remedy: 'npm install --include=optional',
    look: async ({ load }) => {
      await load('lmdb');
      return 'loads';
    },
  },
  {
    id: 'embedded checker',
    required: true,
    purpose: 'model checking without Java (spec check), and checking runs against the specs',
    remedy: 'npm ci',
    look: async () => {
      const { distinctStates } = await embeddedChecker.check(SMALLEST);
      return `explores a model of ${distinctStates} states`;
    },
  },
  {
    id: 'java',
    required: false,
    purpose: 'the model checker TLC',
    remedy: 'apt install default-jre-headless (Debian), or set JAVA_HOME',
    look: async ({ run, environment }) => {
      const home = environment['JAVA_HOME'];
      return versionIn(await run(home === undefined || home === '' ? 'java' : `${home}/bin/java`, ['-version']));
    },
  },
  {
    id: 'tlc',
    required: false,
    purpose: '--engine tlc and --engine both of spec check and spec trace; --tlc',
    remedy: 'npx kelpie-dst spec install-tlc',
    look: async ({ environment }) => {
      const place = await findTlc({ environment });
      return `${await tlcVersion(place)} (${place.jar})`;
    },
  },
  {
    id: 'foundationdb',
    required: false,
    purpose: 'real nodes on FoundationDB instead of the embedded store',
    remedy: 'install foundationdb-clients 7.1 or later from the releases of FoundationDB, then run npm install foundationdb@2',
    look: async (host) => {
      await loadFdbModule(host.load);
      await selectApiVersion(host);
      return `cluster file ${findClusterFile(undefined, host.environment)}`;
    },
  },
  serverCheck(MYSQLD, 'mysql'),
  serverCheck(MONGOD, 'mongodb'),
  {
    id: 'git',
    required: false,
    purpose: 'storm --from-git, which begins with the current commit as seed',
    remedy: 'apt install git (Debian)',
    look: async ({ run }) => versionIn(await run('git', ['--version'])),
  },
  {
    id: 'redis',
    required: false,
    purpose: 'storm --queue, which runs one storm on several machines; one of them needs the server',
    remedy: 'apt install redis-server (Debian)',
    look: async ({ run }) => versionIn(await run('redis-server', ['--version'])),
  },
  {
    id: 'chromium',
    required: false,
    purpose: 'the tests of pages in a clone of kelpie-dst; its commands do not need it',
    remedy: 'apt install chromium (Debian)',
    look: (host) => firstOf(host, CHROMIUMS),
  },
];

const SMALLEST = {
  module: 'Smallest',
  source: "---- MODULE Smallest ----\nVARIABLE x\nInit == x = TRUE\nNext == x' = ~x\n====\n",
  configName: 'Smallest.cfg',
  config: 'INIT Init\nNEXT Next\n',
};

/** Runs all checks. Never rejects. */
export function examine(host: Host): Promise<readonly Finding[]> {
  return Promise.all(
    CHECKS.map(async ({ id, required, purpose, remedy, look }): Promise<Finding> => {
      try {
        return { id, found: true, version: await look(host), required, purpose, remedy: '', problem: '' };
      } catch (error) {
        const [problem = ''] = messageOf(error).split('\n');
        return { id, found: false, version: '', required, purpose, remedy, problem };
      }
    }),
  );
}
