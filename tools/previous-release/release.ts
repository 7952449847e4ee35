/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the two lists. */
import type { Difference } from './differences.js';

/** 0.7.0. */
export const COMMIT = '21a6e594';

/** What `.ci/run` has time for, without the tests that have the tag `full`. */
export const SAMPLE: readonly string[] = [
  'examples/counter/counter.test.ts',
  'examples/job-queue/job-queue.test.ts',
  'runner/cases/config.command.test.ts',
  'runner/cases/given-budget.test.ts',
  'runner/commands/check-history.command.test.ts',
];

/** The scenarios for which `.ci/run` tries the commands of the manual. `--all` tries every one. */
export const SAMPLED_SCENARIOS: readonly string[] = ['kelpie-node', 'without-lease-check', 'wal-model'];

const TAKES_LOGGED = 'It also takes specs and steps with logged values, which TLC follows.';
const KEEPS_STEP = 'Its new type parameter has the released type as its default.';

/** The exports and members whose declaration or description has changed, each with the reason why that breaks no program. */
export const CHANGED_MEANINGS: Readonly<Record<string, string>> = {
  'Config.specs': TAKES_LOGGED,
  'Instances.see': TAKES_LOGGED,
  'Scenario.specs': TAKES_LOGGED,
  'SimulationOptions.specs': TAKES_LOGGED,
  Observation: KEEPS_STEP,
  'Observation.steps': KEEPS_STEP,
  'Observation.key': 'It asks less of two observations with one key.',
  'Observation.still': 'It names a limit for specs without a state graph, which were refused.',
  loadSpec: 'With TLC, it also takes a spec that cannot be explored, which was an error.',
  'LoadedSpec.states': 'It is 0 only for a spec that was refused.',
  'SpecReport.steps': 'It is still the count of what was checked. An event that is no action no longer adds to it.',
  Defaults: 'It has one more release.',
  DrawableScenario: 'It has two more optional fields.',
  ViolationDetails: 'It has one more optional field.',
  'World.pause': 'It has a further optional parameter.',
  'SimHost.restart': 'It takes the same arguments, and gives a promise for each.',
  'Stage.option': 'It takes the names of further options.',
  'kelpie:ActorType.migrate': 'A migrated state is stored sooner, since calls lost what they had derived from it.',
  'kelpie:MessageOutcome.answer': 'It has a description now.',
};

const SPEC_CHECK = 'runner/commands/spec.command.test.ts';
const ofNewSpecs = (released: string, today: string, file = 'runner/commands/spec-both-ways.command.test.ts'): Difference => ({
  file,
  released,
  today,
  unpromised: "The states and actions of Kelpie's own specs, which now have real values.",
});

export const DIFFERENCES: readonly Difference[] = [
  ofNewSpecs('+3736 +', '+3320 +'),
  ofNewSpecs(String.raw`\n {2}client = .*\n {2}client = .*\n`, String.raw`\n {2}acked = .*\n {2}acked = .*\n`),
  ofNewSpecs(String.raw`\d+: Sync k\d$`, String.raw`\d+: Ack k\d$`),
  ofNewSpecs('SingleActivation after 6 steps', 'SingleActivation after 8 steps'),
  ofNewSpecs(String.raw`3 ClaimCommit\("n1"\)`, String.raw`3 ClaimCommit\("n1", 1, 0\)`),
  ofNewSpecs(String.raw`at ClaimCommit\("n2"\)`, String.raw`at ClaimCommit\("n2", 1, 0\)`),
  ofNewSpecs(
    "counterexample: ['Activate', 'InvokeStart', 'PutKv']",
    "counterexample: ['Claim(0, {}, 0)', 'Activate(0, 0)', 'Activated', 'InvokeStart', 'PutKv(\"k\", 1)']",
  ),
  ofNewSpecs(
    "[{ action: 'Activate' }, { action: 'InvokeStart' }, { action: 'PutKv' }]",
    "[{ action: 'Claim(0, {}, 0)' }, { action: 'Activate(0, 0)' }, { action: 'Activated' }, { action: 'InvokeStart' }, { action: 'PutKv(\"k\", 1)' }]",
  ),
  ofNewSpecs('holds +160 +12', 'holds +3517 +12', SPEC_CHECK),
  ofNewSpecs(String.raw`RollbackCorrectness +\d+ +6 `, String.raw`RollbackCorrectness +\d+ +8 `, SPEC_CHECK),
  ofNewSpecs('distinctStates: 160', 'distinctStates: 3517', SPEC_CHECK),
];
