/** Checks a run against every spec while it runs. A divergence ends the check of that instance, and never the run. */
import type { Mapping, Observation, Instances } from '../../../src/core/mapping.js';
import type { SpecReport, Violation } from '../../../src/core/run.js';
import { EventBatch } from '../../../src/sim/trace/event-batch.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { Bits } from './bits.js';
import { BeyondGraph } from './graph-steps.js';
import { summaryOf, summaryText } from './state-summary.js';
import { addIds, type Answer, type CandidateStates, type LateTracker, type Tracker } from './tracker.js';
import type { Coverage, Divergence } from './findings.js';

/** A divergence. It is described only if it is one of the first, because that takes time. */
interface Found {
  readonly event: TraceEvent;
  readonly describe: () => Divergence;
}

interface InstanceTrace {
  readonly name: string;
  /** Undefined after a divergence, and when the model is too small. The instance is not checked any more then. */
  candidates: CandidateStates | undefined;
  steps: number;
  after: string | undefined;
}

/** Divergences that are described. Later ones are only counted, because the first usually explains them. */
const SHOWN_MAX = 10;
/**
 * Events that are collected before each module follows all of them. This keeps the states of one module in the processor cache: following
 * each event through all modules takes three times as long.
 */
const WAITING_MAX = 2_048;
const ALLOWED_SHOWN_MAX = 12;

export class Conformance {
  readonly #divergences: Divergence[] = [];
  readonly #parts: readonly Part[];
  readonly #waiting = new EventBatch(WAITING_MAX);
  readonly #found: Found[] = [];
  /** What a mapping threw. */
  #mappingError: { readonly error: unknown } | undefined;

  constructor(trackers: readonly (Tracker | LateTracker)[]) {
    this.#parts = trackers.map((tracker) => new Part(tracker, (found) => this.#found.push(found)));
  }

  /** Passes the next event of the run to each mapping that reads its type. */
  observe(event: TraceEvent): void {
    if (this.#parts.length > 0 && this.#waiting.add(event)) this.#catchUp();
  }

  /** The first divergences, in the order of their events. */
  get divergences(): readonly Divergence[] {
    this.#catchUp();
    return this.#divergences;
  }

  /** The divergences as violations of the run, and the events that a mapping of a user could not translate. */
  violations(): readonly Violation[] {
    return [...this.divergences.map(violationOf), ...this.#parts.flatMap((part) => part.mistake ?? [])];
  }

  /** Throws the error of a wrong mapping of the package, such as a RangeError for a step that its module does not have. */
  report(): Record<string, SpecReport> {
    this.#catchUp();
    if (this.#mappingError !== undefined) throw this.#mappingError.error;
    return Object.fromEntries(this.#parts.map((part) => [part.module, part.report()]));
  }

  /** Set if the mapping has thrown, or has reported a step that the graph lacks. TLC can still judge an action below those of `Next`. */
  mistakeIn(module: string): { readonly isBeyondGraph: boolean } | undefined {
    this.#catchUp();
    return this.#parts.find((part) => part.module === module && part.mistake !== undefined);
  }

  /** By module. */
  coverage(): ReadonlyMap<string, Coverage> {
    this.#catchUp();
    return new Map(this.#parts.map((part) => [part.module, part.coverage()]));
  }

  /** Each module follows all waiting events before the next module begins. */
  #catchUp(): void {
    if (this.#waiting.isEmpty) return;
    try {
      for (const part of this.#parts) part.follow(this.#waiting.of(part.eventTypes));
    } catch (error) {
      // This runs inside a call of the program under test. An error would look like a crash of that program.
      this.#mappingError ??= { error };
    }
    this.#waiting.clear();
    const found = this.#found.splice(0).sort((a, b) => a.event.index - b.event.index);
    for (const { describe } of found.slice(0, SHOWN_MAX - this.#divergences.length)) this.#divergences.push(describe());
  }
}

/** The check of one module in one run. */
class Part implements Instances {
  readonly module: string;
  readonly eventTypes: Mapping['eventTypes'];
  /** What a mapping of a user threw. It reads no further event then. */
  mistake: Violation | undefined;
  /** That mistake is an action which the graph does not name. */
  isBeyondGraph = false;
  readonly #follower: { observe(event: TraceEvent): void };
  readonly #diverged: (found: Found) => void;
  readonly #source: Tracker | LateTracker;
  readonly #instances = new Map<string, InstanceTrace>();
  readonly #answers: Answer[] = [];
  readonly #left = new Map<string, number>();
  #made: Tracker | undefined;
  #run = 0;
  #event: TraceEvent | undefined;
  #coverage: { readonly steps: number; readonly coverage: Coverage } | undefined;
  #observations = 0;
  #actions = 0;
  #divergences = 0;

  constructor(source: Tracker | LateTracker, diverged: (found: Found) => void) {
    const { mapping } = source;
    this.module = mapping.module;
    this.eventTypes = mapping.eventTypes;
    this.#source = source;
    this.#diverged = diverged;
    this.#follower = mapping.start(this);
  }

  get #tracker(): Tracker {
    if (this.#made === undefined) {
      this.#made = 'make' in this.#source ? this.#source.make() : this.#source;
      this.#run = this.#made.newRun();
    }
    return this.#made;
  }

  follow(events: readonly TraceEvent[]): void {
    if (this.mistake !== undefined) return;
    try {
      for (const event of events) {
        this.#event = event;
        this.#follower.observe(event);
      }
    } catch (error) {
      if (this.#source.mapping.model === undefined || this.#event === undefined) throw error;
      this.isBeyondGraph = error instanceof BeyondGraph;
      this.mistake = mistakeOf(this.#source.mapping, this.#event, error);
    }
  }

  see(name: string, observation: Observation): void {
    const instance = this.#instances.get(name) ?? this.#begin(name);
    if (instance.candidates === undefined) return;
    const answer = this.#tracker.step(instance.candidates, observation);
    this.#observations++;
    if (observation.steps[0]?.action !== undefined) this.#actions++;
    if (answer.run !== this.#run) {
      answer.run = this.#run;
      this.#answers.push(answer);
    }
    if (answer.next === undefined) this.#diverge(instance, instance.candidates, observation);
    instance.candidates = answer.next;
    instance.after = observation.key;
    instance.steps++;
  }

  leave(name: string, why: string): void {
    const instance = this.#instances.get(name) ?? this.#begin(name);
    if (instance.candidates === undefined) return;
    instance.candidates = undefined;
    this.#left.set(why, (this.#left.get(why) ?? 0) + 1);
  }

  report(): SpecReport {
    return {
      steps: this.#actions,
      ...(this.#observations > this.#actions && { conditions: this.#observations - this.#actions }),
      states: this.#observations === 0 ? 0 : this.coverage().states.count(),
      divergences: this.#divergences,
      instances: this.#instances.size,
      left: Object.fromEntries([...this.#left].sort(([a], [b]) => (a < b ? -1 : 1))),
    };
  }

  /** The coverage so far. It is cached until the next step, because adding it up takes time. */
  coverage(): Coverage {
    const known = this.#coverage;
    if (known?.steps === this.#observations) return known.coverage;
    const coverage = this.#addUp();
    this.#coverage = { steps: this.#observations, coverage };
    return coverage;
  }

  #addUp(): Coverage {
    const { graph } = this.#tracker;
    const states = new Bits(graph.size);
    const steps = new Bits(graph.steps);
    const certain = new Bits(graph.size);
    for (const answer of this.#answers) {
      addIds(states, answer.states);
      addIds(steps, answer.steps);
      const only = answer.next?.states.length === 1 ? answer.next.states[0] : undefined;
      if (only !== undefined) certain.add(only);
    }
    return { states, steps, certain };
  }

  #begin(name: string): InstanceTrace {
    const instance: InstanceTrace = { name, candidates: this.#tracker.begin(), steps: 0, after: undefined };
    this.#instances.set(name, instance);
    return instance;
  }

  #diverge({ name, steps, after }: InstanceTrace, candidates: CandidateStates, observation: Observation): void {
    this.#divergences++;
    const event = this.#event;
    if (event === undefined) throw new Error(`the mapping of ${this.module} reported a step before its first event`);
    const describe = (): Divergence => ({
      module: this.module,
      instance: name,
      observation: observation.key,
      steps,
      after,
      variables: summaryOf(candidates.states, this.#tracker.graph),
      states: candidates.states.length,
      allowed: this.#tracker.allowed(candidates),
      event,
    });
    this.#diverged({ event, describe });
  }
}

export function mistakeOf(
  { module, readsLog = false }: Pick<Mapping, 'module' | 'readsLog'>,
  { body, text, at, node, index }: TraceEvent,
  error: unknown,
): Violation {
  const statement = readsLog
    ? `Every logged step is one of the spec ${module}.`
    : `The mapping translates every event that it reads into steps of the spec ${module}.`;
  const seen = `an error at the event ${body.type}${text === undefined ? '' : ` '${text}'`}: ${error instanceof Error ? error.message : String(error)}`;
  const remedy = (mistaken: string): string => `${seen}; correct ${mistaken}, or add the step to the spec or its constants`;
  return {
    invariant: module,
    statement,
    expected: `a step of ${module}${readsLog ? '' : ', or an event that the mapping skips'}`,
    seen: remedy(readsLog ? 'the logged step' : 'the mapping'),
    ...(readsLog && { seenInIds: remedy('the mapping') }),
    atMicros: at,
    nodes: node === '' ? [] : [node],
    event: index,
  };
}

function violationOf({ module, instance, observation, steps, after, variables, states, allowed, event }: Divergence): Violation {
  const more = allowed.length > ALLOWED_SHOWN_MAX ? ` and ${allowed.length - ALLOWED_SHOWN_MAX} more` : '';
  const where = states === 1 ? 'the state' : `one of the ${states} possible states`;
  const before =
    after === undefined ? 'in its initial state' : steps === 1 ? `after ${after}` : `after ${steps} steps, the last one ${after}`;
  const statement = `The spec ${module} allows every step of a run.`;
  return {
    invariant: module,
    statement,
    expected: `one of ${allowed.slice(0, ALLOWED_SHOWN_MAX).join(', ')}${more}, in ${where} with ${summaryText(variables)}`,
    seen: `${observation} by ${event.body.type}, in the instance ${instance} ${before}`,
    atMicros: event.at,
    nodes: event.node === '' ? [] : [event.node],
    event: event.index,
    spec: `${module}!Next`,
  };
}
