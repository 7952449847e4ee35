/** The parts that can be left out of a case, and the same case with other seeds. */
import { clockTime, describeNetwork, describeStrategy, duration, fieldsOf, timeOfDay } from '../../../reports/text.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { Case, Operation, Seed } from '../../../src/core/run.js';
import { isOfSimulation } from '../../../src/core/scenario-mode.js';
import { ABSENCES } from '../../../src/core/absence-kinds.js';
import { isPlainNetwork, PLAIN_QUANTUM_MICROS, plainNetworkOf, withUsualMachines } from '../../cases/plain-world.js';
import { seedAfter } from '../../cases/seed.js';
import { describeRollout } from '../../../reports/versions-text.js';

export const NECESSITY_SEEDS = 20;
/** With more parts, other seeds are not tried, because they would take too long. */
export const PARTS_IN_DETAIL_MAX = 20;

/** The case with each of `NECESSITY_SEEDS` other seeds. */
export function withOtherSeeds(run: Case): readonly Case[] {
  return Array.from({ length: NECESSITY_SEEDS }, (_, nth) => ({ ...run, seed: otherSeed(run.seed, nth), strategy: withoutDecisions(run) }));
}

/** Recorded decisions fit only the seed of their run. */
const withoutDecisions = ({ strategy }: Case): Case['strategy'] => (strategy.kind === 'replay' ? { kind: 'random' } : strategy);

/** Counts up; near the largest integer, counts down. */
const otherSeed = (seed: Seed, nth: number): Seed =>
  typeof seed === 'number' && seed + nth >= Number.MAX_SAFE_INTEGER ? seed - nth - 1 : seedAfter(seed, nth + 1);

/** A part that can be removed from a case. */
export interface CasePart {
  readonly kind: 'fault' | 'operation' | 'knob' | 'buggify point' | 'network' | 'grid' | 'schedule';
  readonly what: string;
  readonly words?: string | undefined;
  readonly without: Case;
}

export function partsOf(run: Case, scenario: Scenario): readonly CasePart[] {
  const { knobs: ranges = {} } = scenario;
  const { faults, workload, knobs, choices = {} } = run;
  const { rollout, ...onlyCurrent } = run;
  const operations = workload.operations.map((operation, index): CasePart => {
    const { client, atMicros, kind, ...rest } = operation;
    return {
      kind: 'operation',
      what: `c${client} at ${clockTime(atMicros)} s: ${kind} ${fieldsOf(rest, [])}`,
      words: isOfSimulation(run) ? plannedWords(operation, workload.operations) : undefined,
      without: { ...run, workload: { ...workload, operations: workload.operations.filter((_, other) => other !== index) } },
    };
  });
  const changedKnobs = Object.keys(knobs)
    .sort()
    .flatMap((name): CasePart[] => {
      const normal = ranges[name]?.normal;
      if (normal === undefined || normal === knobs[name]) return [];
      return [{ kind: 'knob', what: `${name}=${knobs[name]}`, without: { ...run, knobs: { ...knobs, [name]: normal } } }];
    });
  const buggifyPoints = Object.keys(choices)
    .sort()
    .map((point): CasePart => {
      const { [point]: _, ...others } = choices;
      return { kind: 'buggify point', what: `${point} 1 in ${choices[point]}`, without: { ...run, choices: others } };
    });
  return [
    ...faults.map(
      (fault): CasePart => ({
        kind: 'fault',
        what: fault.before === undefined ? fault.label : `${fault.label} on ${fault.before.host}: ${fault.before.step}`,
        without: { ...run, faults: faults.filter((other) => other !== fault) },
      }),
    ),
    ...(rollout === undefined ? [] : [{ kind: 'operation', what: `rollout ${describeRollout(rollout)}`, without: onlyCurrent } as const]),
    ...operations,
    ...generatedCalls(run),
    ...changedKnobs,
    ...buggifyPoints,
    ...world(run, scenario),
  ];
}

const generatedCalls = (run: Case): readonly CasePart[] =>
  Object.entries(run.calls ?? {}).flatMap(([caller, plan]) =>
    plan.calls.map(
      ({ method }, at): CasePart => ({
        kind: 'operation',
        what: `call ${at + 1} of ${caller}: ${method}`,
        without: { ...run, calls: { ...run.calls, [caller]: { ...plan, calls: plan.calls.toSpliced(at, 1) } } },
      }),
    ),
  );

/** Only the run of a workload turns the numbers of an operation into a node, a key and a function that the test defines. */
function plannedWords(operation: Operation, all: readonly Operation[]): string {
  const { client, atMicros } = operation;
  const absenceOf = ({ kind }: Operation): string | undefined => Object.values(ABSENCES).find((one) => one.operation === kind)?.words;
  const calls = all.filter((other) => other.client === client && absenceOf(other) === undefined);
  const what = absenceOf(operation) ?? `operation ${calls.indexOf(operation) + 1} of client-${client}`;
  return `${what}, due at ${clockTime(atMicros)} s`;
}

/** The settings that differ from those of a plain world. */
function* world(run: Case, scenario: Scenario): Iterable<CasePart> {
  const { network, quantumMicros, clockReadMicros = 0, timeOfDayMicros = 0, quietMicros = 0, strategy } = run;
  if (!isPlainNetwork(network, scenario))
    yield { kind: 'network', what: `network ${describeNetwork(network)}`, without: { ...run, network: plainNetworkOf(scenario) } };
  if (quantumMicros !== PLAIN_QUANTUM_MICROS) {
    yield { kind: 'grid', what: `time in steps of ${duration(quantumMicros)}`, without: { ...run, quantumMicros: PLAIN_QUANTUM_MICROS } };
  }
  if (run.fastMachines === true) yield { kind: 'grid', what: 'fast disks and threads', without: withUsualMachines(run) };
  if (clockReadMicros > 0)
    yield { kind: 'grid', what: `${duration(clockReadMicros)} for each read of a clock`, without: { ...run, clockReadMicros: 0 } };
  if (timeOfDayMicros > 0)
    yield { kind: 'grid', what: `a start at ${timeOfDay(timeOfDayMicros)}`, without: { ...run, timeOfDayMicros: 0 } };
  if (quietMicros > 0) yield { kind: 'grid', what: `a quiet time of ${duration(quietMicros)}`, without: { ...run, quietMicros: 0 } };
  if (strategy.kind !== 'fifo')
    yield { kind: 'schedule', what: `schedule ${describeStrategy(strategy)}`, without: { ...run, strategy: { kind: 'fifo' } } };
}
