/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the two lists. */
import type { Difference } from './differences.js';

/** 0.9.0. */
export const COMMIT = 'a4085a10';

/** What runs without `--all`, except for the tests that have the tag `full`. */
export const SAMPLE: readonly string[] = [
  'examples/counter/counter.test.ts',
  'examples/job-queue/job-queue.test.ts',
  'runner/cases/config.command.test.ts',
  'runner/cases/given-budget.test.ts',
  'runner/commands/check-history.command.test.ts',
];

/** The scenarios in which the commands of the manual are tried without `--all`. */
export const SAMPLED_SCENARIOS: readonly string[] = ['kelpie-node', 'without-lease-check', 'wal-model', 'quiet-cluster'];

const GETS_ROUND = 'It gets one more optional argument.';
const AS_BEFORE = 'A scenario without rounds has one, as before.';

/** The exports and members whose declaration or description has changed, each with the reason why that breaks no program. */
export const CHANGED_MEANINGS: Readonly<Record<string, string>> = {
  Defaults: 'It has one more release.',
  DrawableScenario: 'It has two more optional fields.',
  EventTrait: 'It has one more trait, which no event had.',
  'invariants:reminders': 'The group reads one more type of event.',
  'kelpie:ActorContext.record':
    'Its types reject results that always failed. An error after the function has begun was wrongly reported as certain.',
  'kelpie-simulation:KelpieEvent': 'It has further events.',
  LoggedStep: "A `Map` or `{}` matches what it did in 0.8.0 again, unless the defaults are '0.10'.",
  'RaceFinding.how': 'Its wording is not promised.',
  'RunnableScenario.budget': GETS_ROUND,
  'RunnableScenario.client': AS_BEFORE,
  'RunnableScenario.verify': AS_BEFORE,
  'Scenario.draw': GETS_ROUND,
  'Scenario.specs': 'Each has one more optional field.',
  'ScenarioInput.budget': GETS_ROUND,
  ViolationDetails: 'It has more optional fields.',
  WorldEvent: 'The event of a phase has one more optional field.',
};

const SHARED_STORM = 'runner/campaigns/shared-storm/shared-storm.command.test.ts';
const QUICK_REDIS = 'That Redis takes more than a millisecond to answer. If it is quicker, a batch begins within the budget.';

export const DIFFERENCES: readonly Difference[] = [
  {
    file: 'runner/campaigns/guided/guided.command.test.ts',
    released: 'wal-reused-id',
    today: 'wal-no-fsync',
    unpromised: 'Which seeds fail. Every seed now finds that bug, which leaves no run to continue.',
  },
  { file: SHARED_STORM, released: "'1ms'),", today: "'1us'),", unpromised: QUICK_REDIS },
  { file: SHARED_STORM, released: "'1ms');", today: "'1us');", unpromised: QUICK_REDIS },
  {
    file: 'runner/commands/cli.command.test.ts',
    released: String.raw`kelpie-dst\/src\/kelpie`,
    today: String.raw`src\/kelpie`,
    unpromised: "The text of a report. Kelpie's own scenarios name its files as a user's own code.",
  },
  {
    file: 'examples/tickets/tickets.test.ts',
    released: '/--seed',
    today: '/but the model returns[^]*?--seed',
    unpromised: 'Which seeds fail. An earlier seed now shows another symptom of the same bug.',
  },
  {
    file: 'runner/real-node/kelpie-nodes.sim.ts',
    released: "'../kelpie-node.ts'",
    today: "'../../dist/runner/kelpie-node.js'",
    unpromised: "The source of the command. It would run the release's runtime on today's platform, whose errors are of other classes.",
  },
];
