/** Collects the steps that a mapping makes of one run, for the evaluator and TLC. */
import type { LoggedStep, Mapping, Observation, ValueSteps } from '../../../src/core/mapping.js';
import type { SpecReport, Violation } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { mistakeOf } from '../conformance/conformance-check.js';
import { whyAmbiguous } from '../logged-nulls.js';
import type { WatchfulInstances } from '../logged-steps.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { lineOf, type SpecSteps, stepsOf } from './follow.js';
import { followerOf } from './followers.js';
import { shapedStep } from './shapes.js';

interface Recording {
  readonly lines: string[];
  readonly events: TraceEvent[];
  readonly keys: Map<string, string>;
  left: string | undefined;
}

export class StepRecorder implements WatchfulInstances, ValueSteps {
  readonly mapping: Mapping;
  /** What the mapping threw, or a step that does not fit the spec. It reads no further event then. */
  mistake: Violation | undefined;
  /** The first observation with a condition that is a function. */
  unreadable: Violation | undefined;
  /** Whether a line names an action, and is no step. */
  hasUnreadLine = false;
  /** Whether an event has had the testimony of the mapping's witness. A stored trace may have none. */
  isWitnessed = false;
  readonly #graph: StateGraph | undefined;
  readonly #types: ReadonlySet<string> | undefined;
  readonly #observer: { observe(event: TraceEvent): void };
  readonly #instances = new Map<string, Recording>();
  readonly #names = new Set<string>();
  readonly #fitting = new Set<string>();
  #event: TraceEvent | undefined;
  #isAmbiguous = false;
  #actions = 0;
  #steps = 0;

  constructor(mapping: Mapping, graph?: StateGraph) {
    const source = mapping.withValues ?? mapping;
    this.mapping = mapping;
    this.#graph = graph;
    this.#types = source.eventTypes && new Set(source.eventTypes);
    this.#observer = source.start(this);
  }

  observe(event: TraceEvent): void {
    if (this.mistake !== undefined || this.#types?.has(event.body.type) === false) return;
    this.#event = event;
    this.isWitnessed ||= event.details?.[this.mapping.withValues?.testimony ?? ''] !== undefined;
    try {
      this.#observer.observe(event);
    } catch (error) {
      this.mistake = mistakeOf(this.mapping, event, error);
    }
  }

  see(instance: string, { key, steps, still }: Observation): void {
    const line = lineOf(steps);
    if (line.includes('null') && !this.#fitting.has(line)) this.#refuseAmbiguous(line);
    if (still !== undefined && this.#event !== undefined) {
      const error = `TLC cannot evaluate the function still of '${key}'; give the step a state instead, as in { state: { cash: 1 } }`;
      this.unreadable ??= mistakeOf(this.mapping, this.#event, error);
      return;
    }
    if (steps.length === 0) throw new RangeError(`the observation '${key}' has neither steps nor a condition`);
    if (!this.#fitting.has(line)) for (const step of stepsOf(line)) shapedStep(step, followerOf(this.mapping));
    this.#fitting.add(line);
    this.#add(instance, line, steps);
  }

  take(instance: string, ...steps: readonly LoggedStep[]): void {
    this.#add(instance, JSON.stringify(steps), steps);
  }

  name(name: string): void {
    this.#names.add(name);
  }

  key(instance: string, key: string): string {
    const { keys } = this.#recordingOf(instance);
    const known = keys.get(key) ?? `key${keys.size}`;
    keys.set(key, known);
    return known;
  }

  unreadLine(): void {
    this.hasUnreadLine = true;
  }

  leave(instance: string, why: string): void {
    this.#recordingOf(instance).left ??= why;
  }

  /** A graph does not notice that mistake. */
  get isMistakeOfState(): boolean {
    return this.#isAmbiguous;
  }

  steps(): SpecSteps {
    const instances = [...this.#instances].flatMap(([instance, { lines, keys }]) =>
      lines.length === 0 ? [] : [{ instance, lines: lines.join('\n'), ...(keys.size > 0 && { keys: [...keys.keys()] }) }],
    );
    return {
      module: this.mapping.module,
      instances,
      names: [...this.#names],
      actions: this.#actions,
      steps: this.#steps,
      left: this.report().left,
    };
  }

  /** The event behind a step, which is counted from 0. */
  eventOf(instance: string, step: number): TraceEvent | undefined {
    return this.#instances.get(instance)?.events[step];
  }

  /** For a spec without a graph. */
  report(): SpecReport {
    const left: Record<string, number> = {};
    for (const { left: why } of this.#instances.values()) if (why !== undefined) left[why] = (left[why] ?? 0) + 1;
    const conditions = this.#steps - this.#actions;
    const instances = this.#instances.size;
    return { steps: this.#actions, ...(conditions > 0 && { conditions }), states: 0, divergences: 0, instances, left };
  }

  #refuseAmbiguous(line: string): void {
    const { nulls } = followerOf(this.mapping).spec;
    const [why] = stepsOf(line).flatMap((step) => whyAmbiguous(step, nulls, this.#graph) ?? []);
    this.#isAmbiguous = why !== undefined;
    if (why !== undefined) throw new RangeError(why);
  }

  #add(instance: string, line: string, steps: readonly LoggedStep[]): void {
    const recording = this.#recordingOf(instance);
    if (recording.left !== undefined || this.#event === undefined) return;
    recording.lines.push(line);
    recording.events.push(this.#event);
    this.#steps++;
    if (steps[0]?.action !== undefined) this.#actions++;
  }

  #recordingOf(instance: string): Recording {
    const recording = this.#instances.get(instance) ?? { lines: [], events: [], keys: new Map<string, string>(), left: undefined };
    this.#instances.set(instance, recording);
    return recording;
  }
}
