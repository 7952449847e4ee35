/** The critical files of the runtime, which are mutated, and the tests of each file. */
import { UsageError } from '../../src/core/usage-error.js';

const CRITICAL: Readonly<Record<string, readonly string[]>> = {
  wal: ['src/kelpie/wal/segment-format.ts', 'src/kelpie/wal/segment-files.ts', 'src/kelpie/wal/wal.ts'],
  commit: ['src/kelpie/commit.ts', 'src/kelpie/execution.ts', 'src/kelpie/task.ts'],
  lease: ['src/kelpie/lease-judge.ts', 'src/kelpie/lease-renewal.ts'],
  registry: [
    'src/kelpie/claims.ts',
    'src/kelpie/releases.ts',
    'src/kelpie/node-registration.ts',
    'src/kelpie/earlier-incarnations.ts',
    'src/kelpie/registry-reads.ts',
  ],
  dispatcher: ['src/kelpie/dispatcher.ts', 'src/kelpie/routed-call.ts', 'src/kelpie/owner-cache.ts'],
  migration: ['src/kelpie/migration/migrations.ts', 'src/kelpie/migration/move.ts', 'src/kelpie/migration/migration-parts.ts'],
};

export const SUBJECTS = Object.keys(CRITICAL);

/** The files of these subjects; all files by default. Throws UsageError for an unknown subject. */
export function criticalFiles(subjects: readonly string[] = SUBJECTS): readonly string[] {
  return [
    ...new Set(
      subjects.flatMap((subject) => {
        const files = CRITICAL[subject];
        if (files === undefined)
          throw new UsageError(`--files '${subject}' is not a part that can be mutated; choose from ${SUBJECTS.join(', ')}`);
        return files;
      }),
    ),
  ];
}

const WAL_TESTS = ['src/kelpie/wal/'];
const MIGRATION_TESTS = ['src/kelpie/migration/', 'src/kelpie/claims.test.ts'];
const named = (...names: readonly string[]): readonly string[] => names.map((name) => `src/kelpie/${name}.test.ts`);
const COMMIT_TESTS = named(
  'commit',
  'leftovers',
  'reminders/reminders',
  'execution',
  'kv',
  'limits',
  'corrupted',
  'sealed',
  'node',
  'slow-calls',
  'state-versions',
  'trials',
);
const LEASE_TESTS = named(
  'claims',
  'lease-judge',
  'lease-renewal',
  'limits',
  'registry',
  'placement',
  'dispatcher',
  'node',
  'gone-nodes',
  'trials',
);
const DISPATCHER_TESTS = named('routed-call', 'dispatcher', 'rpc', 'client', 'placement', 'node', 'blocked-node', 'rolling-upgrade');

/** The tests of each file. Tests of code that only uses the file are left out. */
const TESTS: Readonly<Record<string, readonly string[]>> = {
  'src/kelpie/wal/segment-format.ts': WAL_TESTS,
  'src/kelpie/wal/segment-files.ts': WAL_TESTS,
  'src/kelpie/wal/wal.ts': WAL_TESTS,
  'src/kelpie/commit.ts': COMMIT_TESTS,
  'src/kelpie/execution.ts': COMMIT_TESTS,
  'src/kelpie/task.ts': COMMIT_TESTS,
  'src/kelpie/lease-judge.ts': LEASE_TESTS,
  'src/kelpie/lease-renewal.ts': LEASE_TESTS,
  'src/kelpie/claims.ts': LEASE_TESTS,
  'src/kelpie/releases.ts': LEASE_TESTS,
  'src/kelpie/node-registration.ts': LEASE_TESTS,
  'src/kelpie/earlier-incarnations.ts': LEASE_TESTS,
  'src/kelpie/registry-reads.ts': LEASE_TESTS,
  'src/kelpie/dispatcher.ts': DISPATCHER_TESTS,
  'src/kelpie/routed-call.ts': DISPATCHER_TESTS,
  'src/kelpie/owner-cache.ts': ['src/kelpie/owner-cache.test.ts'],
  'src/kelpie/migration/migrations.ts': MIGRATION_TESTS,
  'src/kelpie/migration/move.ts': MIGRATION_TESTS,
  'src/kelpie/migration/migration-parts.ts': MIGRATION_TESTS,
};

/** Paths with which the tests of a file begin. Throws UsageError for a file that is not mutated. */
export function testsOf(file: string): readonly string[] {
  const tests = TESTS[file];
  if (tests === undefined) throw new UsageError(`${file} is not mutated, so critical.ts has no tests for it`);
  return tests;
}
