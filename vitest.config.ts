import { defineConfig } from 'vitest/config';
import { BUSY_PROCESS_FLAGS, YOUNG_MB } from './runner/runs/engine-flags.js';
import { writerThreadPlugin } from './tools/writer-thread-plugin.js';

/** Tests of the command as it is built: they read what a user would see, and alone need `dist/`. */
const COMMAND_TESTS = ['{runner,docs}/**/*.command.test.ts'];
/** They use the built package, as a user's project does. */
const EXAMPLE_TESTS = ['examples/**/*.test.ts'];
/**
 * Tests of pure code leave nothing behind. They share their processes, which then load and compile the simulator once. Tests of Node programs
 * do not belong here: one that uses AsyncLocalStorage changes how every later promise is printed.
 */
const PURE_TESTS = [
  '{faults,invariants,reports,specs,tools}/**/*.test.ts',
  'scenarios/{,bugs/,builders/,workloads/}*.test.ts',
  'runner/campaigns/{explore,known-bugs,likelihood,races,shrink,storm}/!(*.command).test.ts',
  'runner/spec-checking/{conformance,counterexamples,model-checkers,traces}/!(tlc).test.ts',
  'src/{checkers,core,database-client,races}/**/*.test.ts',
  'src/kelpie/*.test.ts',
  'src/kelpie/!(hosting)/**/*.test.ts',
  'src/sim/!(guard|rejections).test.ts',
  'src/sim/{database,disk,tcp}/**/*.test.ts',
];
/** Sweeps over a whole catalogue, and tests with whole storms, a browser, a debugger or clusters of processes. They take most of the time, so `npm test` leaves them out. */
const SWEEPS = [
  'runner/testing/{check,sim-test}.command.test.ts',
  'runner/coverage/coverage.command.test.ts',
  'docs/readme.command.test.ts',
  'examples/{bookings,meter,orders,tickets}/*.test.ts',
  'faults/fault-effects.test.ts',
  'runner/campaigns/{crash-points,explore,guided,races,shared-storm,shrink,storm}/*.command.test.ts',
  'runner/cases/{buggify,config.command}.test.ts',
  'runner/commands/{bare-machine,bugs,check-history,cli,interrupt,node-programs,own-system}.command.test.ts',
  'runner/commands/{spec-both-ways,spec-own,spec-simulation,user-project}.command.test.ts',
  'runner/files/size-limit.command.test.ts',
  'runner/output/printed-text.command.test.ts',
  'runner/compatibility/{flags,releases,stored}.command.test.ts',
  'runner/pages/{pages,story-page}.command.test.ts',
  'runner/real-node/{kelpie-node,kelpie-nodes.command,real-workload}.test.ts',
  'runner/runs/{debug-run,fails-closed,young-worlds}.command.test.ts',
  'runner/spec-checking/model-checkers/{recorded-verdicts,specs}.test.ts',
  'scenarios/scenarios.test.ts',
  'src/kelpie/agents/agents-storm.test.ts',
  'src/servers/postgres/{as-real-server,migration,server,sessions}.test.ts',
];
const NOT_OURS = ['**/node_modules/**', 'dist/**'];
const QUICK = { exclude: [...NOT_OURS, ...SWEEPS] };
const BUILT = { globalSetup: './tools/build-once.ts', testTimeout: 600_000 };

export default defineConfig({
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
    reporters: ['default', './tools/closing-line.ts'],
    projects: [
      { name: 'pure', include: PURE_TESTS, ...QUICK, isolate: false },
      { name: 'parts', include: ['**/*.test.ts'], exclude: [...QUICK.exclude, ...COMMAND_TESTS, ...EXAMPLE_TESTS, ...PURE_TESTS] },
      { name: 'command', include: COMMAND_TESTS, ...QUICK, ...BUILT },
      { name: 'examples', include: EXAMPLE_TESTS, ...QUICK, ...BUILT },
      { name: 'sweeps', include: SWEEPS, ...BUILT },
    ].map((test) => ({ extends: true, test })),
  },
});
