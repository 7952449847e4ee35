/** The release whose own tests must pass with today's package. After a release, name its commit here, and empty the two lists. */
import type { Difference } from './differences.js';

/** 0.6.0. */
export const COMMIT = 'eec0c061';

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

const COMPLETES = 'It still takes every string, and an editor completes the known ones.';
const INFERS_HANDLES = 'An optional type parameter adds the methods of servers to the handles of `setUp`.';

/** The exports and members whose declaration or description has changed, each with the reason why that breaks no program. */
export const CHANGED_MEANINGS: Readonly<Record<string, string>> = {
  CheckOptions: 'It leaves out a new option that only storms read.',
  Config: 'It names the new option `defaults`.',
  DrawableScenario: 'It has further optional fields.',
  'ProgramOptions.modules': 'It also takes the name of a package, which was an error.',
  'Sim.host': 'It takes the option `previous`, and its result has a further overload of `restart`.',
  'kelpie-simulation:KelpieEvent': 'It has further types of events, and all released ones.',
  'RacesDefinition.date': 'It also takes earlier dates, which were refused.',
  'Scenario.faults': COMPLETES,
  'Scenario.withoutFaults': COMPLETES,
  'SimulationOptions.faults': COMPLETES,
  'SimulationOptions.withoutFaults': COMPLETES,
  'kelpie-simulation:ActorSimulationOptions.faults': COMPLETES,
  'RacesDefinition.skip': COMPLETES,
  defineRaces: INFERS_HANDLES,
  RacesDefinition: INFERS_HANDLES,
  'RacesDefinition.hosts': INFERS_HANDLES,
  'RacesDefinition.setUp': INFERS_HANDLES,
  Sim: 'A second declaration adds an overload of `host`, which is tried last.',
  'Sim.eventually': 'A check may return nothing, which has a new meaning only with `retriesAssertions`.',
  'vitest:SimTestOptions': 'It also takes the options of Vitest, which were reported as unknown.',
  'vitest:simTest': "It has the members of Vitest's `test`. Every call compiles, and its last overload is the same.",
  workload: 'Every call compiles. Its last overload, which `Parameters` takes, is again that of 0.5.0.',
};

export const DIFFERENCES: readonly Difference[] = [
  {
    file: 'runner/commands/logged-seed.command.test.ts',
    released: 'expect(report.origin).toEqual(',
    today: 'expect(report.origin).toMatchObject(',
    unpromised: '`origin` has no further fields.',
  },
  {
    file: 'runner/commands/logged-seed.command.test.ts',
    released: 'expect(header.origin).toEqual(',
    today: 'expect(header.origin).toMatchObject(',
    unpromised: '`origin` has no further fields.',
  },
  {
    file: 'runner/commands/logged-seed.command.test.ts',
    released: 'expect(origin).toEqual(',
    today: 'expect(origin).toMatchObject(',
    unpromised: '`origin` has no further fields.',
  },
  {
    file: 'runner/commands/logged-seed.command.test.ts',
    released: 'version}\\n`',
    today: 'version}, Node `',
    unpromised: 'The wording of a report.',
  },
  {
    file: 'runner/commands/cli.command.test.ts',
    released: '\\d+\\.\\d+\\.\\d+\\)$/',
    today: '\\d+\\.\\d+\\.\\d+, Node [\\d.]+, \\w+ \\w+\\)$/',
    unpromised: 'The wording of a report.',
  },
  {
    file: 'runner/commands/cli.command.test.ts',
    released: 'for (const { offers } of scenarios) expect(offers.length).toBeGreaterThan(0);',
    today: "expect(scenarios.filter(({ offers }) => offers.length === 0).map(({ id }) => id)).toEqual(['ordinary-days']);",
    unpromised: 'No new scenario is without faults.',
  },
  {
    file: 'runner/commands/spec-simulation.command.test.ts',
    released: "{ status: 2, stderr: expect.stringContaining('takes one scenario') }",
    today: "{ status: 1, stdout: expect.stringContaining('invariant Movable') }",
    unpromised: 'A trace is refused without --scenario. It now names its scenario.',
  },
  {
    file: 'runner/real-node/kelpie-node-scenario.command.test.ts',
    released: "'--seed', '1'",
    today: "'--seed', '5'",
    unpromised: 'A seed has the same faults in another version.',
  },
];
