/** The steps for TLC of a mapping with conditions that are functions, which it cannot evaluate. The state graph turns them into values. */
import type { LoggedStep, SpecState } from '../../src/core/mapping.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { graphStepsOf } from './conformance/graph-steps.js';
import type { Tracker } from './conformance/tracker.js';
import { lineOf, NO_STEP, type SpecSteps } from './follow/follow.js';
import { follow } from './traces/follow.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import type { RecordedInstance } from './traces/trace.js';

/** For each observation, its steps with their alternatives. An instance that the graph rejects ends with that observation. */
type Translated = readonly (readonly (readonly LoggedStep[])[])[];

/** A condition that holds in this state also holds in each that has the same values of the variables that it reads. */
function stepOf(still: (state: SpecState) => boolean, state: SpecState): LoggedStep {
  const read: Record<string, unknown> = {};
  still(new Proxy(state, { get: (_, name: string) => (name in state ? (read[name] = state[name]) : undefined) }));
  return { action: NO_STEP, state: read };
}

/** For a small model of Kelpie, the graph also proposes the hidden steps. To find them itself, TLC would pass a million states for one run. */
function proposed(instance: RecordedInstance, tracker: Tracker): Translated {
  const { graph, mapping } = tracker;
  const callOf = (id: number): LoggedStep => ({ action: graph.actions[id]?.name ?? '', args: graph.actions[id]?.args ?? [] });
  const followed = follow(instance, tracker);
  const allowed = followed.execution.map(({ hidden, action, target }, at) => {
    const { still = () => true } = instance.seen[at]?.observation ?? {};
    return [...hidden.map(callOf), action === undefined ? stepOf(still, graph.state(target)) : callOf(action)].map((step) => [step]);
  });
  return followed.kind === 'matched'
    ? allowed
    : [...allowed, [graphStepsOf(followed.stop.seen.observation, graph, mapping).actions.map(callOf)]];
}

/** For a user's spec, TLC searches all executions, since only some may satisfy its invariants. */
function searched({ seen }: RecordedInstance, tracker: Tracker): Translated {
  let candidates = tracker.begin();
  const translated: (readonly LoggedStep[])[][] = [];
  for (const { observation } of seen) {
    const { next } = tracker.step(candidates, observation);
    const { still, steps } = observation;
    const states = still === undefined ? [] : [...(next?.states ?? [])].map((id) => tracker.graph.state(id));
    const conditions = states.flatMap((state) => (still?.(state) === true ? stepOf(still, state) : []));
    translated.push([[...steps, ...new Map(conditions.map((step) => [lineOf([step]), step])).values()]]);
    if (next === undefined) break;
    candidates = next;
  }
  return translated;
}

export class PathRecorder extends InstanceRecorder {
  readonly #events = new Map<string, readonly (TraceEvent | undefined)[]>();

  /** @param actions the number of those that were observed */
  steps(tracker: Tracker, actions: number): SpecSteps {
    const isPath = this.mapping.written === undefined;
    const instances = this.instances().flatMap((instance) => {
      const steps = (isPath ? proposed : searched)(instance, tracker).flatMap((own, at) =>
        own
          .filter((alternatives) => alternatives.length > 0)
          .map((alternatives) => [lineOf(alternatives), instance.seen[at]?.event] as const),
      );
      this.#events.set(
        instance.name,
        steps.map(([, event]) => event),
      );
      return steps.length === 0 ? [] : [{ instance: instance.name, lines: steps.map(([line]) => line).join('\n') }];
    });
    const steps = [...this.#events.values()].reduce((sum, { length }) => sum + length, 0);
    return { module: tracker.module, instances, names: [], actions, steps, ...(isPath && { isPath }) };
  }

  /** The event behind one of those steps, which are counted from 0. */
  eventOf(instance: string, step: number): TraceEvent | undefined {
    return this.#events.get(instance)?.[step];
  }
}
