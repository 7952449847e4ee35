import { defineConfig } from 'vitest/config';

/** Tests of the command as it is built: they read what a user would see, and alone need `dist/`. */
const COMMAND_TESTS = ['{runner,docs}/**/*.command.test.ts'];
/** They use the built package, as a user's project does. */
const EXAMPLE_TESTS = ['examples/**/*.test.ts'];
/** Tests of pure code leave nothing behind. They share their processes, which then load and compile the simulator once. */
const PURE_TESTS = [
  '{faults,invariants,scenarios,specs}/**/*.test.ts',
  'src/{kelpie,database-client}/**/*.test.ts',
  'src/sim/{database,disk}/**/*.test.ts',
];

export default defineConfig({
  test: {
    // Processes, not threads: the guard replaces globals, and a test of it must not reach into another file's test.
    pool: 'forks',
    // Vitest would leave one processor idle, which is half of a small machine.
    maxWorkers: '100%',
    // Tests are bounded by seeds. This only ends one that hangs.
    testTimeout: 120_000,
    reporters: ['default', './tools/closing-line.ts'],
    projects: [
      { extends: true, test: { name: 'pure', include: PURE_TESTS, isolate: false } },
      {
        extends: true,
        test: {
          name: 'parts',
          include: ['**/*.test.ts'],
          exclude: ['**/node_modules/**', 'dist/**', ...COMMAND_TESTS, ...EXAMPLE_TESTS, ...PURE_TESTS],
        },
      },
      {
        extends: true,
        test: { name: 'command', include: COMMAND_TESTS, globalSetup: './tools/build-once.ts', testTimeout: 600_000 },
      },
      {
        extends: true,
        test: { name: 'examples', include: EXAMPLE_TESTS, globalSetup: './tools/build-once.ts', testTimeout: 600_000 },
      },
    ],
  },
});
