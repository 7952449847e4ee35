import { defineConfig, type TestProjectConfiguration } from 'vitest/config';
import { BUSY_PROCESS_FLAGS, YOUNG_MB } from './runner/runs/engine-flags.js';
import { WITHOUT_CALL_COUNTS } from './src/node/wasm-flags.js';
import { canAffect } from './tools/suite/affected.js';
import { CostliestFiles } from './tools/suite/costliest-files.js';
import { NoSkips } from './tools/suite/skips.js';
import { mayHaveTests, needsOwnProcess, testFiles, type Tier, tierOfFile } from './tools/suite/tiers.js';
import { threadPlugin } from './tools/suite/thread-plugin.js';

/** They use `dist/` as a user's project does, and read what a user would see. */
const BUILT_TESTS = ['{runner,tools/manual}/**/*.command.test.ts', 'examples/**/*.test.ts'];
/** Stored samples of the releases. CI runs them against the packed package. */
const RELEASE_TESTS = ['runner/stored/*.command.test.ts'];
/** It replaces `dist/`, so it runs after all others. */
const BENCH_TEST = 'bench/benches.command.test.ts';
/** They use real sockets, threads and timers, which must not outlast their test in a process that goes on to simulate. */
const REAL_TESTS = /^(?:src\/real|src\/kelpie\/hosting|scenarios\/deployed)\//;

const FILES = testFiles(import.meta.dirname);
/** Set by `.ci/run --since`. */
const CHANGED = process.env['KELPIE_DST_CHANGED'] ?? 'all';
const UNAFFECTED_FILES = FILES.filter((file) => CHANGED !== 'all' && !canAffect(CHANGED.split(' '), file)).map(({ path }) => path);
const SLOW_FILES = FILES.filter(({ source }) => tierOfFile(source) !== 'quick').map(({ path }) => path);
const ISOLATED_FILES = FILES.filter(({ source }) => needsOwnProcess(source)).map(({ path }) => path);
const MAY_SHARE = FILES.filter(({ source }) => !needsOwnProcess(source));
/** Most tests of commands only start other processes, so they need no new one themselves. The others load `dist/`. */
const SPAWNING_FILES = MAY_SHARE.filter(
  ({ path, source }) => /^runner\/.*\.command\.test\.ts$/.test(path) && !source.includes('import(built'),
).map(({ path }) => path);
const SHARING_FILES = MAY_SHARE.map(({ path }) => path);
const EXAMPLE_FILES = SHARING_FILES.filter((path) => path.startsWith('examples/'));
/** These load the sources. */
const SOURCE_FILES = SHARING_FILES.filter((path) => !EXAMPLE_FILES.includes(path) && !path.includes('.command.'));
const REAL_FILES = SOURCE_FILES.filter((path) => REAL_TESTS.test(path));
/** Any other mode runs all tests. */
const MODES: Readonly<Record<string, { tier?: Tier; tagsFilter: string[] }>> = {
  quick: { tier: 'quick', tagsFilter: ['!slow && !full'] },
  samples: { tier: 'slow', tagsFilter: ['slow && !full'] },
  packed: { tagsFilter: ['!full'] },
  tagged: { tagsFilter: ['full'] },
};
const isFull = (mode: string): boolean => mode === 'full' || mode === 'tagged';

const ENGINE_FLAGS = [...BUSY_PROCESS_FLAGS, `--max-semi-space-size=${YOUNG_MB / 3}`];
const COMMON = {
  // Processes, not threads: the guard replaces globals, and a test of it must not reach into another file's test.
  pool: 'forks',
  execArgv: [...ENGINE_FLAGS, ...WITHOUT_CALL_COUNTS],
  // Tests are bounded by seeds, and set no timeout of their own. This only ends one that hangs, even on a slow and busy machine.
  testTimeout: 900_000,
  hookTimeout: 900_000,
  tags: [{ name: 'slow' }, { name: 'full' }],
  // Each project, and each run, would transform the same sources again.
  fsModuleCache: true,
  // The mode is part of the key of that cache.
  mode: 'test',
  // As in an installed package, which Vitest does not transform.
  server: { deps: { external: [/\/dist\/(?:runner|src|reports|scenarios)\/.*\.js$/] } },
};
/** Tests start a thousand processes, and each would parse these certificates, for 50 ms. Only npm needs them. */
const CERTIFICATES = { NODE_EXTRA_CA_CERTS: '', CA_CERTS_FOR_NPM: process.env['NODE_EXTRA_CA_CERTS'] ?? '' };
const SHARED_PROCESS = './tools/suite/shared-process.ts';
const CPU_TIME = './tools/suite/cpu-time.ts';
const SEEDED = './tools/suite/seeded-properties.ts';
const BUILT = { globalSetup: './tools/suite/build-once.ts' };
const SHARING = { isolate: false, setupFiles: [SHARED_PROCESS] };
const SIMULATING = { ...SHARING, setupFiles: [SHARED_PROCESS, './tools/suite/equal-bytes.ts', SEEDED] };
const REAL = { execArgv: ENGINE_FLAGS };

/** In the full suite, their files are in `built` and `isolated`, where each has a process of its own. */
function sharingProjectsOf(mode: string) {
  if (isFull(mode)) return [];
  // In CI, `long` also takes the slow tests of `shared`, so that no further process has to warm up.
  const long = mode === 'samples' ? SOURCE_FILES : SOURCE_FILES.filter((path) => SLOW_FILES.includes(path));
  return [
    { name: 'commands', include: SPAWNING_FILES, ...SHARING, ...BUILT },
    { name: 'examples', include: EXAMPLE_FILES, ...SHARING, ...BUILT },
    { name: 'hosting', include: REAL_FILES, ...SHARING, ...BUILT, ...REAL, setupFiles: [SHARED_PROCESS, SEEDED] },
    { name: 'long', include: long, ...SIMULATING, ...BUILT },
  ];
}

/** A file belongs to the first project that includes it. Projects start in alphabetical order, so the shortest files come last. */
const projectsOf = (mode: string) => [
  { name: 'releases', include: RELEASE_TESTS, ...BUILT },
  { name: 'last', include: [BENCH_TEST], sequence: { groupOrder: 1 }, ...BUILT },
  ...sharingProjectsOf(mode),
  { name: 'built', include: [...BUILT_TESTS, ...SLOW_FILES], ...BUILT },
  { name: 'isolated', include: [...ISOLATED_FILES, ...REAL_FILES], ...REAL, setupFiles: [SEEDED] },
  { name: 'shared', include: ['**/*.test.ts'], ...SIMULATING },
];

function configurationsOf(mode: string): TestProjectConfiguration[] {
  const { tier, ...selection } = MODES[mode] ?? {};
  const otherTiers = tier ? [...RELEASE_TESTS, ...FILES.filter(({ source }) => !mayHaveTests(source, tier)).map(({ path }) => path)] : [];
  // Lines of progress depend on the speed of the machine.
  const env = {
    ...CERTIFICATES,
    KELPIE_DST_PROGRESS: '0',
    KELPIE_DST_FULL: isFull(mode) ? '1' : '',
    KELPIE_DST_TIER: mode in MODES && !isFull(mode) ? mode : '',
  };
  const projects = projectsOf(mode);
  return projects.map((project, nth) => {
    const taken = projects.slice(0, nth).flatMap(({ include }) => include);
    const exclude = ['**/node_modules/**', 'dist/**', ...otherTiers, ...UNAFFECTED_FILES, ...taken];
    const setupFiles = [CPU_TIME, ...('setupFiles' in project ? project.setupFiles : [])];
    return { plugins: [threadPlugin()], test: { ...COMMON, ...project, ...selection, env, exclude, setupFiles } };
  });
}

const isInCi = process.env['KELPIE_DST_NO_SKIPS'] === '1';
const TIERS_OF_MODES: Readonly<Record<string, readonly Tier[]>> = {
  quick: ['quick'],
  samples: ['slow'],
  packed: ['quick', 'slow'],
  tagged: ['full'],
};
const reportersOfCi = (mode: string) => [new NoSkips(TIERS_OF_MODES[mode] ?? []), new CostliestFiles()];

export default defineConfig(({ mode }) => ({
  test: {
    // Vitest would leave one processor idle, which is half of a small machine. A project that inherited this would ignore `--maxWorkers`.
    maxWorkers: '100%',
    tags: COMMON.tags,
    fsModuleCache: COMMON.fsModuleCache,
    reporters: ['default', ...(isInCi ? reportersOfCi(mode) : []), './tools/suite/closing-line.ts'],
    projects: configurationsOf(mode),
  },
}));
