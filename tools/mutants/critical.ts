/** The critical files of the runtime, which are mutated, and the tests of each file. */
import { UsageError } from '../../src/core/usage-error.js';

const inDirectory = (directory: string, ...names: readonly string[]): readonly string[] =>
  names.map((name) => `src/kelpie/${directory}/${name}.ts`);

const CRITICAL: Readonly<Record<string, readonly string[]>> = {
  wal: ['src/kelpie/wal/segment-format.ts', 'src/kelpie/wal/segment-files.ts', 'src/kelpie/wal/wal.ts'],
  commit: ['src/kelpie/storage/commit.ts', 'src/kelpie/actor/execution.ts', 'src/kelpie/actor/task.ts'],
  lease: ['src/kelpie/ownership/lease-judge.ts', 'src/kelpie/ownership/lease-renewal.ts'],
  registry: [
    'src/kelpie/ownership/claims.ts',
    'src/kelpie/ownership/releases.ts',
    'src/kelpie/ownership/node-registration.ts',
    'src/kelpie/ownership/earlier-incarnations.ts',
    'src/kelpie/ownership/registry-reads.ts',
  ],
  dispatcher: ['src/kelpie/calls/dispatcher.ts', 'src/kelpie/calls/routed-call.ts', 'src/kelpie/calls/owner-cache.ts'],
  migration: ['src/kelpie/migration/migrations.ts', 'src/kelpie/migration/move.ts', 'src/kelpie/migration/migration-parts.ts'],
  membership: inDirectory('membership', 'changes', 'detector', 'failover', 'membership', 'takeover'),
  agents: inDirectory('agents', 'journal', 'loop', 'operations', 'step-driver'),
  sandboxes: inDirectory('sandboxes', 'sandbox-actor', 'sandbox-pool', 'sandbox-slot', 'suspended-sandboxes'),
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
const MIGRATION_TESTS = ['src/kelpie/migration/', 'src/kelpie/ownership/claims.test.ts'];
const named = (...names: readonly string[]): readonly string[] => names.map((name) => `src/kelpie/${name}.test.ts`);
const COMMIT_TESTS = named(
  'storage/commit',
  'storage/leftovers',
  'reminders/reminders',
  'actor/execution',
  'storage/kv',
  'settings/limits',
  'storage/corrupted',
  'storage/sealed',
  'node',
  'calls/slow-calls',
  'actor/state-versions',
  'actor/trials',
);
const LEASE_TESTS = named(
  'ownership/claims',
  'ownership/lease-judge',
  'ownership/lease-renewal',
  'settings/limits',
  'ownership/registry',
  'ownership/placement',
  'calls/dispatcher',
  'node',
  'ownership/gone-nodes',
  'actor/trials',
);
const DISPATCHER_TESTS = named(
  'calls/routed-call',
  'calls/dispatcher',
  'calls/rpc',
  'calls/client',
  'ownership/placement',
  'node',
  'actor/blocked-node',
  'calls/rolling-upgrade',
);

/** The tests of each file. Tests of code that only uses the file are left out. */
const TESTS: Readonly<Record<string, readonly string[]>> = {
  'src/kelpie/wal/segment-format.ts': WAL_TESTS,
  'src/kelpie/wal/segment-files.ts': WAL_TESTS,
  'src/kelpie/wal/wal.ts': WAL_TESTS,
  'src/kelpie/storage/commit.ts': COMMIT_TESTS,
  'src/kelpie/actor/execution.ts': COMMIT_TESTS,
  'src/kelpie/actor/task.ts': COMMIT_TESTS,
  'src/kelpie/ownership/lease-judge.ts': LEASE_TESTS,
  'src/kelpie/ownership/lease-renewal.ts': LEASE_TESTS,
  'src/kelpie/ownership/claims.ts': LEASE_TESTS,
  'src/kelpie/ownership/releases.ts': LEASE_TESTS,
  'src/kelpie/ownership/node-registration.ts': LEASE_TESTS,
  'src/kelpie/ownership/earlier-incarnations.ts': LEASE_TESTS,
  'src/kelpie/ownership/registry-reads.ts': LEASE_TESTS,
  'src/kelpie/calls/dispatcher.ts': DISPATCHER_TESTS,
  'src/kelpie/calls/routed-call.ts': DISPATCHER_TESTS,
  'src/kelpie/calls/owner-cache.ts': ['src/kelpie/calls/owner-cache.test.ts'],
  'src/kelpie/migration/migrations.ts': MIGRATION_TESTS,
  'src/kelpie/migration/move.ts': MIGRATION_TESTS,
  'src/kelpie/migration/migration-parts.ts': MIGRATION_TESTS,
  ...Object.fromEntries(
    ['membership', 'agents', 'sandboxes'].flatMap((subject) => criticalFiles([subject]).map((file) => [file, [`src/kelpie/${subject}/`]])),
  ),
};

/** Paths with which the tests of a file begin. Throws UsageError for a file that is not mutated. */
export function testsOf(file: string): readonly string[] {
  const tests = TESTS[file];
  if (tests === undefined) throw new UsageError(`${file} is not mutated, so critical.ts has no tests for it`);
  return tests;
}
