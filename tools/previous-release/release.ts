/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the two lists. */
import type { Difference } from './differences.js';

/** 0.8.0. */
export const COMMIT = '3dc023ad';

/** What `.ci/run` has time for, without the tests that have the tag `full`. */
export const SAMPLE: readonly string[] = [
  'examples/counter/counter.test.ts',
  'examples/job-queue/job-queue.test.ts',
  'runner/cases/config.command.test.ts',
  'runner/cases/given-budget.test.ts',
  'runner/commands/check-history.command.test.ts',
];

/** The scenarios for which `.ci/run` tries the commands of the manual. `--all` tries every one. */
export const SAMPLED_SCENARIOS: readonly string[] = ['kelpie-node', 'without-lease-check', 'wal-model', 'quiet-cluster'];

const AS_BEFORE = 'Without its new type parameter, it has its type of 0.7.0 again, which programs implement.';

/** The exports and members whose declaration or description has changed, each with the reason why that breaks no program. */
export const CHANGED_MEANINGS: Readonly<Record<string, string>> = {
  DrawableScenario: 'It has one more optional field.',
  'kelpie:ActorType.strictCalls': 'It turns on the same rule, which the node can now turn on too.',
  'kelpie:ActorContext.wallMicros': 'Only a repeat that used to fail gets earlier times.',
  FollowedByTlc: "TLC also follows Kelpie's small models, for which the field was absent.",
  'Invariant.start': 'It gets one more optional argument.',
  LoggedStep: 'An empty object or a Map matched functions with further keys, which was a false pass. It also takes null.',
  'Scenario.specs': 'It has its type of 0.7.0 again, which programs read.',
  ScenarioInput: 'It still takes specs without a mapping.',
  Instances: AS_BEFORE,
  'Instances.see': AS_BEFORE,
  'SpecMapping.start': 'It still gets instances that take logged steps.',
};

const ofReports = (file: string, released: string, today: string): Difference => ({
  file,
  released,
  today,
  unpromised: 'The text of reports, and what commands print on stderr before them.',
});

export const DIFFERENCES: readonly Difference[] = [
  ofReports('runner/cases/config.command.test.ts', "'closes the front door']", "'closes the front door', 'closes the front door']"),
  ofReports('runner/commands/cli.command.test.ts', 'length).toBeLessThanOrEqual(12)', 'length).toBeLessThanOrEqual(40)'),
  ofReports('runner/commands/check-history.command.test.ts', String.raw`operations, \d{6} steps`, String.raw`operations, [\d ]{7} steps`),
  {
    file: 'runner/commands/cli.command.test.ts',
    released: ".toEqual(['ordinary-days'])",
    today: ".toContain('ordinary-days')",
    unpromised: 'That no scenario is added.',
  },
  {
    file: 'runner/campaigns/shared-storm/shared-storm.command.test.ts',
    released: 'expect(small.length).toBe(local.failures.length)',
    today: 'expect(small.length).toBe(local.failures.flatMap(({ causes }) => causes).length)',
    unpromised: "The runs of the seeds of Kelpie's scenarios. Here, one failure now has three causes.",
  },
  {
    file: 'runner/commands/spec-both-ways.command.test.ts',
    released: "'--bug', 'wal-duplicate-key', '--seeds', '5'",
    today: "'--bug', 'wal-premature-complete', '--seeds', '5'",
    unpromised: 'Which check finds a known bug first. An assertion now finds this one before the first step of its spec.',
  },
  ofReports(
    'runner/commands/spec-both-ways.command.test.ts',
    String.raw`: Ack k\d$/m`,
    String.raw`: k\d is durable and takes effect now$/m`,
  ),
  {
    file: 'runner/real-node/kelpie-nodes.sim.ts',
    released: "'../kelpie-node.ts'",
    today: "'../../dist/runner/kelpie-node.js'",
    unpromised: "The source of the command. It would run the release's runtime on today's platform, whose errors are of other classes.",
  },
  ofReports('runner/commands/interrupt.command.test.ts', String.raw`^\d+ runs not done`, String.raw`^[\d ]+ runs not done`),
  ofReports(
    'runner/commands/budgets.command.test.ts',
    'kelpie-dst run --scenario ./long',
    'KELPIE_DST_PROGRESS=1 kelpie-dst run --scenario ./long',
  ),
];
