/** The passes of shrinking: each simplifies one aspect of a case. They work for every scenario, because none knows what operations mean. */
import { integer } from 'fast-check';
import type { Fault } from '../../../src/core/fault.js';
import { operationKindOf, type Scenario, serverIds } from '../../../src/core/scenario.js';
import type { TraceValue } from '../../../src/core/ports.js';
import type { Case, FaultDraw, Operation, Workload } from '../../../src/core/run.js';
import { withoutRound } from '../../../src/core/rounds.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import { isPlainNetwork, PLAIN_QUANTUM_MICROS, plainNetworkOf, withUsualMachines } from '../../cases/plain-world.js';
import { fewerCalls, fewerCallsWithOtherChanges, simplerCalls } from './call-passes.js';
import type { Minimiser } from './minimiser.js';
import { PARTS_IN_DETAIL_MAX, partsOf, withOtherSeeds } from './case-parts.js';
import type { Recording } from './shrinking.js';
import { simplerRollouts } from '../../../src/core/rollout.js';

/** What the passes need beside the case. */
export interface PassContext {
  readonly scenario: Scenario;
  readonly faults: readonly Fault[];
  readonly record: (run: Case) => Promise<Recording>;
}

/** Resolves to true when it made the best case simpler. */
export type Pass = (minimiser: Minimiser, context: PassContext) => Promise<boolean>;

/** With more operations, their numbers are not shrunk. */
const OPERATIONS_IN_DETAIL_MAX = 16;
/** Simpler values tried for one number. */
const VALUES_MAX = 2;
const DECISIONS_MAX = 100_000;
/** With more draws, only the first ones are shrunk. */
const DRAWS_IN_DETAIL_MAX = 16;
/** Simpler values tried for each value. fast-check offers the simplest first, and a list has some for each item. */
const SIMPLER_VALUES_MAX = 24;

const without = <T>(list: readonly T[], index: number): T[] => [...list.slice(0, index), ...list.slice(index + 1)];
const replaced = <T>(list: readonly T[], index: number, item: T): T[] => [...list.slice(0, index), item, ...list.slice(index + 1)];
const mapValues = <T, U>(record: Readonly<Record<string, T>>, of: (value: T) => U): Record<string, U> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, of(value)]));
const withOperations = (run: Case, operations: readonly Operation[]): Case => ({ ...run, workload: { ...run.workload, operations } });
const withFaults = (run: Case, faults: readonly FaultDraw[]): Case => ({ ...run, faults });

/** What begins after the failure cannot have caused it, so one run removes all of that. */
const nothingLater: Pass = async (minimiser) => {
  const { best, verdict } = minimiser;
  // The times of a case count from the end of the setup, so this keeps a little too much.
  const endMicros = verdict.end?.simMicros ?? Number.POSITIVE_INFINITY;
  const faults = best.faults.filter(({ params, before }) => before !== undefined || params.startMicros <= endMicros);
  const operations = best.workload.operations.filter(({ atMicros }) => atMicros <= endMicros);
  return minimiser.takeFirst([withFaults(withOperations(best, operations), faults)]);
};

const fewerRounds: Pass = (minimiser) =>
  minimiser.takeAll(function* (best) {
    for (let round = best.rounds ?? 1; round >= 1 && best.rounds !== undefined; round--) yield withoutRound(best, round);
  });

const fewerFaults: Pass = (minimiser) => minimiser.thinOut((run) => run.faults, withFaults);

const fewerOperations: Pass = (minimiser) => minimiser.thinOut((run) => run.workload.operations, withOperations);

/** Tries the simpler forms that the scenario offers for an operation, such as a program with fewer steps. */
const simplerOperations: Pass = async (minimiser, { scenario }) => {
  let taken = false;
  const { length } = minimiser.best.workload.operations;
  for (let index = 0; index < length && length <= OPERATIONS_IN_DETAIL_MAX; index++) {
    const took = await minimiser.takeAll(function* (best) {
      const { operations } = best.workload;
      const operation = operations[index];
      if (operation === undefined) return;
      for (const simpler of operationKindOf(scenario, operation)?.shrink(operation) ?? []) {
        yield withOperations(best, replaced(operations, index, simpler));
      }
    });
    taken ||= took;
  }
  return taken;
};

/** Tries the simpler parameters that each fault offers. */
const milderFaults: Pass = async (minimiser, { faults }) => {
  let taken = false;
  for (const { label } of minimiser.best.faults) {
    const took = await minimiser.takeAll(function* (best) {
      const index = best.faults.findIndex((drawn) => drawn.label === label);
      const drawn = best.faults[index];
      if (drawn === undefined) return;
      const simpler = faults.find(({ id }) => id === drawn.id)?.shrink(drawn.params) ?? [];
      for (const params of simpler) yield withFaults(best, replaced(best.faults, index, { ...drawn, params }));
    });
    taken ||= took;
  }
  return taken;
};

const simplerRollout: Pass = (minimiser) =>
  minimiser.takeAll(function* ({ rollout, ...others }) {
    if (rollout === undefined) return;
    yield others;
    for (const simpler of simplerRollouts(rollout)) yield { ...others, rollout: simpler };
  });

const normalKnobs: Pass = (minimiser, { scenario }) => {
  const ranges = scenario.knobs ?? {};
  const changed = (run: Case): readonly string[] =>
    Object.keys(run.knobs)
      .sort()
      .filter((name) => ranges[name] !== undefined && ranges[name].normal !== run.knobs[name]);
  return minimiser.thinOut(changed, (run, kept) => {
    const back = changed(run).filter((name) => !kept.includes(name));
    return { ...run, knobs: { ...run.knobs, ...Object.fromEntries(back.map((name) => [name, ranges[name]?.normal ?? 0])) } };
  });
};

const fewerBuggifyPoints: Pass = (minimiser) =>
  minimiser.thinOut(
    ({ choices = {} }) => Object.keys(choices).sort(),
    (run, kept) => ({ ...run, choices: Object.fromEntries(Object.entries(run.choices ?? {}).filter(([point]) => kept.includes(point))) }),
  );

const plainWorld: Pass = (minimiser, { scenario }) =>
  minimiser.takeAll(function* (best) {
    if (!isPlainNetwork(best.network, scenario)) yield { ...best, network: plainNetworkOf(scenario) };
    if (best.quantumMicros !== PLAIN_QUANTUM_MICROS) yield { ...best, quantumMicros: PLAIN_QUANTUM_MICROS };
    if (best.fastMachines === true) yield withUsualMachines(best);
    if ((best.clockReadMicros ?? 0) > 0) yield { ...best, clockReadMicros: 0 };
    if ((best.timeOfDayMicros ?? 0) > 0) yield { ...best, timeOfDayMicros: 0 };
    if ((best.quietMicros ?? 0) > 0) yield { ...best, quietMicros: 0 };
    if (best.strategy.kind !== 'fifo') yield { ...best, strategy: { kind: 'fifo' } };
  });

/**
 * Replaces removed names in operations with a name that is kept. An operation on a missing account would always fail, and could violate the
 * same invariant for that reason alone. Operations that would then have the same name twice, such as a transfer to itself, are removed.
 */
function redirected(operations: readonly Operation[], gone: readonly TraceValue[], kept: TraceValue): Operation[] {
  return operations.flatMap((operation) => {
    let redirects = false;
    let names = 0;
    const redirect = (value: TraceValue): TraceValue => {
      if (Array.isArray(value)) return value.map(redirect);
      if (typeof value === 'object' && value !== null) return mapValues(value as Readonly<Record<string, TraceValue>>, redirect);
      const isGone = typeof value === 'string' && gone.includes(value);
      redirects ||= isGone;
      const named = isGone ? kept : value;
      if (named === kept) names++;
      return named;
    };
    const changed: Operation = { ...operation, ...mapValues(operation, redirect) };
    if (!redirects) return [operation];
    return names > 1 ? [] : [changed];
  });
}

/** Fewer nodes and clients, and fewer entities that they work on, such as accounts. */
const smallerWorld: Pass = (minimiser, { scenario }) =>
  minimiser.takeAll(function* (best) {
    const { caseSetsClients, serversStartedBy } = modeOf(scenario);
    if (!caseSetsClients) return;
    const { workload } = best;
    const smaller = (change: Readonly<Record<string, Workload[string]>>): Case => ({ ...best, workload: { ...workload, ...change } });
    for (let clients = 1; clients < workload.clients; clients++) {
      const operations = workload.operations.map((operation) => ({ ...operation, client: Math.min(operation.client, clients) }));
      yield smaller({ clients, operations });
    }
    // The program decides which servers there are, not the case.
    if (serversStartedBy === 'scenario') return;
    const [first = '', ...others] = serverIds(workload);
    for (let nodes = 1; nodes < workload.nodes; nodes++) {
      yield smaller({ nodes, operations: redirected(workload.operations, others.slice(nodes - 1), first) });
    }
    for (const name of Object.keys(workload).sort()) {
      const list: unknown = workload[name];
      // A scenario never draws an empty list.
      if (name === 'operations' || !Array.isArray(list) || list.length <= 1) continue;
      for (let index = list.length - 1; index >= 0; index--) {
        const items = list as readonly TraceValue[];
        const kept = without(items, index);
        yield smaller({
          [name]: kept,
          operations: redirected(workload.operations, items.slice(index, index + 1), kept[0] ?? null),
        });
      }
    }
  });

/** Ends the chaos phase after the last operation and fault, and halves all times. */
const lessTime: Pass = (minimiser) =>
  minimiser.takeAll(function* (best) {
    const { workload, faults, chaosMicros } = best;
    const lastMicros = Math.max(
      0,
      ...workload.operations.map(({ atMicros }) => atMicros),
      ...faults.map(({ params }) => params.startMicros + params.durationMicros),
    );
    if (lastMicros + 1_000 < chaosMicros) yield { ...best, chaosMicros: lastMicros + 1_000 };
    const half = (micros: number): number => Math.floor(micros / 2);
    if (chaosMicros > 2_000) {
      const operations = workload.operations.map((operation) => ({ ...operation, atMicros: half(operation.atMicros) }));
      const sooner = faults.map((drawn) => ({ ...drawn, params: { ...drawn.params, startMicros: half(drawn.params.startMicros) } }));
      const rollout = best.rollout && { rollout: { ...best.rollout, atMicros: half(best.rollout.atMicros) } };
      yield { ...withFaults(withOperations(best, operations), sooner), ...rollout, chaosMicros: half(chaosMicros) };
      yield { ...withOperations(best, operations), chaosMicros };
      yield { ...withFaults(best, sooner), chaosMicros };
    }
  });

/** Shrinks the integers of operations as fast-check does: to 0, or else by half. The smallest possible value would explain no more. */
const smallerNumbers: Pass = async (minimiser) => {
  let taken = false;
  const { length } = minimiser.best.workload.operations;
  for (let index = 0; index < length && length <= OPERATIONS_IN_DETAIL_MAX; index++) {
    for (const name of Object.keys(minimiser.best.workload.operations[index] ?? {}).sort()) {
      if (name !== 'client' && (await minimiser.takeAll((best) => withSmaller(best, index, name)))) taken = true;
    }
  }
  return taken;
};

function* withSmaller(best: Case, index: number, name: string): Iterable<Case> {
  const { operations } = best.workload;
  const operation = operations[index];
  const value = operation?.[name];
  if (operation === undefined || typeof value !== 'number' || !Number.isSafeInteger(value) || value <= 0) return;
  for (const { value: smaller } of integer({ min: 0, max: value }).shrink(value, undefined).take(VALUES_MAX)) {
    yield withOperations(best, replaced(operations, index, { ...operation, [name]: smaller }));
  }
}

/**
 * Without a part, the case may fail later, or with another seed. Tries the runs of the necessity table, so that it has no part without which
 * one of them still fails.
 */
const otherSeeds: Pass = async (minimiser, { scenario }) => {
  const smaller = partsOf(minimiser.best, scenario).map((part) => part.without);
  if (smaller.length > PARTS_IN_DETAIL_MAX) return false;
  return (await minimiser.takeFirst(smaller, 'whole')) || minimiser.takeFirst(smaller.flatMap(withOtherSeeds), 'screened');
};

/** Records the scheduling decisions, and keeps as few as possible that do not pick the first ready event. */
const fewerDecisions: Pass = async (minimiser, { record }) => {
  if (minimiser.exhausted || minimiser.best.strategy.kind === 'fifo') return false;
  const { decisions = [] } = (await record(minimiser.best)).run;
  if (decisions.length === 0 || decisions.length > DECISIONS_MAX) return false;
  const replaying = (choices: readonly number[]): Case => ({
    ...minimiser.best,
    strategy: { kind: 'replay', decisions: trimmed(choices) },
  });
  if (minimiser.best.strategy.kind !== 'replay' && !(await minimiser.takeFirst([replaying(decisions)]))) return false;
  const choicesOf = (run: Case): readonly number[] => (run.strategy.kind === 'replay' ? run.strategy.decisions : []);
  const deviations = (run: Case): readonly number[] => choicesOf(run).flatMap((choice, index) => (choice === 0 ? [] : [index]));
  return minimiser.thinOut(deviations, (run, kept) => {
    const keeps = new Set(kept);
    return {
      ...run,
      strategy: { kind: 'replay', decisions: trimmed(choicesOf(run).map((choice, index) => (keeps.has(index) ? choice : 0))) },
    };
  });
};

/** Removes zeros at the end: after the last decision, a replay picks the first ready event anyway. */
function trimmed(decisions: readonly number[]): readonly number[] {
  const last = decisions.findLastIndex((choice) => choice !== 0);
  return decisions.slice(0, last + 1);
}

/**
 * Simpler values of `sim.draw`, as their fast-check arbitraries offer them. A case names one by a path: which simpler value of the drawn
 * one, which of that, and so on. A path without a value makes the run fail in another way.
 */
const simplerValues: Pass = async (minimiser, { record }) => {
  if (minimiser.exhausted || minimiser.best.workload['values'] === undefined) return false;
  const { trace } = await record(minimiser.best);
  const draws = trace.flatMap(({ body }) => (body.type === 'drawn' && 'number' in body ? [String(body.number)] : []));
  let taken = false;
  for (const draw of draws.slice(0, DRAWS_IN_DETAIL_MAX)) {
    const took = await minimiser.takeAll(function* (best) {
      const values = best.workload['values'] as Readonly<Record<string, string>>;
      for (let simpler = 0; simpler < SIMPLER_VALUES_MAX; simpler++) {
        const path = `${values[draw] ?? '0'}:${simpler}`;
        yield { ...best, workload: { ...best.workload, values: { ...values, [draw]: path } } };
      }
    });
    taken ||= took;
  }
  return taken;
};

export type NamedPass = readonly [name: string, pass: Pass];

/** Repeated in this order until none succeeds. Those that usually remove most come first. */
export const COARSE_PASSES: readonly NamedPass[] = [
  ['what follows the failure', nothingLater],
  ['rounds', fewerRounds],
  ['faults', fewerFaults],
  ['rollout', simplerRollout],
  ['operations', fewerOperations],
  ['steps of operations', simplerOperations],
  ['generated calls', fewerCalls],
  ['schedule, time steps and network', plainWorld],
  ['knobs', normalKnobs],
  ['buggify points', fewerBuggifyPoints],
  ['nodes and clients', smallerWorld],
  ['time', lessTime],
];

/** Run when the coarse passes find nothing more. Afterwards those may succeed again. */
export const FINE_PASSES: readonly NamedPass[] = [
  ['fault parameters', milderFaults],
  ['numbers in operations', smallerNumbers],
  ['generated values', simplerValues],
  ['pairs of calls', fewerCallsWithOtherChanges],
  ['arguments, callbacks and gaps', simplerCalls],
];

/** Run when no other pass succeeds, because each part costs one run for each seed. */
export const SEEDS_PASS: NamedPass = ['another seed', otherSeeds];

/** Run last, because recorded decisions fit no other case. */
export const DECISIONS_PASS: NamedPass = ['decisions', fewerDecisions];
