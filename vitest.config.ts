import { defineConfig } from 'vitest/config';
import { BUSY_PROCESS_FLAGS, YOUNG_MB } from './runner/runs/engine-flags.js';
import { LongestFirst, OnlySamples } from './tools/suite/sequencer.js';
import { NoSkips } from './tools/suite/skips.js';
import { SWEEPS } from './tools/suite/sweeps.js';
import { writerThreadPlugin } from './tools/suite/writer-thread-plugin.js';

/** They use `dist/` as a user's project does, and read what a user would see. */
const BUILT_TESTS = ['{runner,docs}/**/*.command.test.ts', 'examples/**/*.test.ts'];
/** Programs and stored samples of the releases. CI runs them against the packed package. */
const RELEASE_TESTS = ['runner/compatibility/*.command.test.ts'];
/** It replaces `dist/`, so it runs after all others. */
const BENCH_TEST = 'bench/benches.command.test.ts';
/** Other quick tests share their processes, which then load and compile the simulator and start PostgreSQL once. These need their own. */
const ISOLATED_TESTS = [
  // They mock modules.
  'runner/{files/cache-folder,runs/watched-pool}.test.ts',
  // A process prints each warning once.
  'runner/entries/{ignored-input,options}.test.ts',
  'src/kelpie/actor/define-actor.test.ts',
  // AsyncLocalStorage changes how every later promise is printed.
  'src/node/{children/children,event-loop,fs/process,net/sockets,process/own-process}.test.ts',
  'src/simulation-api/callers.test.ts',
  // They look at the globals before the guard is installed, or leave it in a failed state.
  'src/sim/{guard/*,kernel/rejections}.test.ts',
  'runner/testing/{fails-closed,rules}.test.ts',
  'src/node/probes.test.ts',
];
/** They use real sockets, threads and timers, which must not outlast their test in a process that goes on to simulate. */
const REAL_TESTS = ['{src/real,src/fixtures/database/recorded,src/kelpie/hosting,runner/real-node}/**/*.test.ts'];

const NOT_QUICK = ['**/node_modules/**', 'dist/**', ...Object.keys(SWEEPS), ...RELEASE_TESTS];
const BUILT = { globalSetup: './tools/suite/build-once.ts', testTimeout: 600_000, hookTimeout: 600_000 };
const PROJECTS = [
  { name: 'quick-built', include: BUILT_TESTS, exclude: NOT_QUICK, ...BUILT },
  { name: 'quick-isolated', include: [...ISOLATED_TESTS, ...REAL_TESTS], exclude: [...NOT_QUICK, ...BUILT_TESTS] },
  {
    name: 'quick-shared',
    include: ['**/*.test.ts'],
    exclude: [...NOT_QUICK, ...BUILT_TESTS, ...ISOLATED_TESTS, ...REAL_TESTS],
    isolate: false,
    setupFiles: ['./tools/suite/shared-process.ts'],
  },
  { name: 'releases', include: RELEASE_TESTS, ...BUILT },
  { name: 'sweeps', include: Object.keys(SWEEPS), exclude: [BENCH_TEST], ...BUILT },
  { name: 'sweeps-last', include: [BENCH_TEST], sequence: { groupOrder: 1 }, ...BUILT },
];
const forbidsSkips = process.env['KELPIE_DST_NO_SKIPS'] === '1';

export default defineConfig(({ mode }) => ({
  plugins: [writerThreadPlugin()],
  test: {
    // Processes, not threads: the guard replaces globals, and a test of it must not reach into another file's test.
    pool: 'forks',
    // Vitest would leave one processor idle, which is half of a small machine.
    maxWorkers: '100%',
    execArgv: [...BUSY_PROCESS_FLAGS, `--max-semi-space-size=${YOUNG_MB / 3}`],
    // Tests start a thousand processes, and each would parse these certificates, for 50 ms. Only npm needs them.
    env: { NODE_EXTRA_CA_CERTS: '', CA_CERTS_FOR_NPM: process.env['NODE_EXTRA_CA_CERTS'] ?? '' },
    // Tests are bounded by seeds. This only ends one that hangs.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    sequence: { sequencer: mode === 'samples' ? OnlySamples : LongestFirst },
    reporters: ['default', ...(forbidsSkips ? [new NoSkips(mode === 'samples')] : []), './tools/suite/closing-line.ts'],
    projects: PROJECTS.map((test) => ({ extends: true, test: { ...test, env: { KELPIE_DST_FULL: mode === 'full' ? '1' : '' } } })),
  },
}));
