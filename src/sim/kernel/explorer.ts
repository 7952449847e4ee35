/**
 * One run of a search through all schedules and fault choices. It follows a given list of choices and then takes the first alternative. It
 * identifies every state in which it chose, so a state that was searched before need not be searched again.
 *
 * A state is identified by its causal history (Mazurkiewicz traces, as in Godefroid's "Partial-Order Methods", 1996) and not by its
 * content, which cannot be read: programs keep theirs in closures and pending promises. Every component (a node with all its incarnations,
 * the database, each service) has a history: a hash over its steps. Each step adds its simulated time, its kind, and the history of the
 * component that scheduled it, as of that moment. A component is a deterministic program, so equal histories mean equal content. They also
 * determine the pending events. Two orders of steps that do not touch each other's component give equal histories. Two steps of one
 * component do not commute, and neither do steps that pass something on. The search prunes because of this, and relies on these facts:
 *
 * - A step changes only its own component and those of which the kernel reports that they ran or died in it. An event of the world belongs
 *   to the address whose message it carries. Every other event of the world counts as touching everything, as a barrier.
 * - Sending changes nothing at the receiver before the message arrives, and the network keeps the messages of each pair in order.
 * - Checkers read events in the order of emission, so the order of the events that one checker reads is part of the state. Convergence
 *   depends on the state of each node, not on the order in which nodes emitted events. Specs are checked in the runs that the search makes,
 *   but no order is tried only for them.
 * - The healthy network draws no random number for a message, and faults answer only as scripted.
 *
 * Most orders need not be tried, because a step of one node affects no other node at the same instant. So the search tries the orders of the
 * steps of each component, one component after the other. It tries all orders of an instant only if its steps are entangled: one affected
 * another component, or two components emitted events that one checker reads. This is dynamic partial-order reduction (Flanagan and
 * Godefroid, POPL 2005), coarse and within one instant. Steps of the world itself (it boots nodes, begins faults, heals) run before
 * everything else that is ready at the same time. That is a limit of the search, not a conclusion from it.
 */
import type { Micros, NodeId, ProgramEvent } from '../../core/ports.js';
import { mix } from '../../core/trace.js';
import type { QueuedEvent } from './process.js';

/** How the kernel reports to a search and asks it for decisions. */
export interface Explorer {
  /** Events with the same `line` take effect in the order of scheduling, whichever of them runs first. */
  scheduled(event: QueuedEvent, now: Micros, line: object | undefined): void;
  /** Called before an event runs. Returns false to end the run. */
  begins(event: QueuedEvent, now: Micros): boolean;
  /** A node ran or died in an event that may belong to another component. */
  touched(node: NodeId): void;
  /** An event was emitted, which checkers may read. */
  emitted(body: ProgramEvent, now: Micros): void;
  /** Returns an index of `ready`, which holds at least two events. */
  choose(ready: readonly QueuedEvent[], now: Micros): number;
}

/** 64 bits in two lanes. */
export interface Digest {
  readonly a: number;
  readonly b: number;
}

/** A moment with several alternatives; `choices` is their number. */
export interface DecisionPoint {
  readonly kind: 'schedule' | 'fault';
  /** Number of earlier branch points. */
  readonly position: number;
  /** Number of schedule decisions that can still be branch points, from this one on. */
  readonly left: number;
  readonly choices: number;
  /** The first `own` alternatives are steps of one component. The others matter only if the instant is entangled. */
  readonly own: number;
  readonly entangled: boolean;
  readonly state: Digest;
}

export interface ExplorationOptions {
  /** The decisions at the first branch points. After them, the first alternative is taken. */
  readonly choices: readonly number[];
  /** Decisions count from this time after the beginning of the chaos phase. Nodes start before it, in the same way in every run. */
  readonly readyMicros: Micros;
  /**
   * Number of schedule decisions that are branch points. Further ones are only counted, and take the first alternative. Decisions of faults
   * are always branch points.
   */
  readonly depth: number;
  /** Whether everything after this state, with `left` more branch points, was already searched. The run then ends there. */
  isSearched(state: Digest, left: number): boolean;
  /** The event types that each checker reads. Undefined means all. */
  readonly readTypes: readonly (readonly string[] | undefined)[];
}

/** The effects of one step. */
interface Step {
  readonly components: readonly string[];
  /** Types of the emitted events. */
  readonly eventTypes: readonly string[];
}

interface Origin {
  readonly at: Micros;
  /** Number of steps at the same time since `at` began. What was caused later runs later. */
  readonly generation: number;
  readonly history: Digest;
}

const SEED: Digest = { a: 0x9e3779b9 | 0, b: 0x85ebca6b | 0 };
const MESSAGE_TO = 'message to ';

/** Each lane of the result depends on both lanes of both digests. */
const mixed = (one: Digest, other: Digest): Digest => {
  const a = mix(one.a ^ other.a, other.b);
  return { a, b: mix(one.b + other.b, a ^ other.a) };
};
const mixedNumber = (one: Digest, value: number): Digest => mixed(one, { a: value | 0, b: Math.floor(value / 2 ** 32) | 0 });

/** The same few texts are hashed often. */
const texts = new Map<string, Digest>();
function digestOf(text: string): Digest {
  let digest = texts.get(text);
  if (digest === undefined) {
    digest = SEED;
    for (let i = 0; i < text.length; i++) digest = mixedNumber(digest, text.charCodeAt(i));
    texts.set(text, digest);
  }
  return digest;
}

export class Exploration implements Explorer {
  /** The branch points in order, including those of the given choices. */
  readonly points: DecisionPoint[] = [];
  /** All answers to the kernel since the beginning of the run. They replay it. */
  readonly indexes: number[] = [];
  readonly #options: ExplorationOptions;
  readonly #origins = new WeakMap<QueuedEvent, Origin>();
  readonly #lines = new WeakMap<QueuedEvent, object>();
  #histories = new Map<string, Digest>();
  /** The initial history of components that did nothing since the last barrier. */
  #epoch: Digest = SEED;
  #history: Digest = SEED;
  /** The history of the running step: its event and the components that it has touched so far. */
  #step: Digest = SEED;
  #stepTouched: string[] = [];
  #stepEvents: string[] = [];
  #instant: Step[] = [];
  #instantAt: Micros = 0;
  /** The branch points of this instant, each with the number of earlier steps in it. */
  #open: { readonly point: DecisionPoint; readonly before: number }[] = [];
  #stepAt: Micros = 0;
  #stepGeneration = 0;
  #stepScheduled = 0;
  #beginsAt: Micros = Number.POSITIVE_INFINITY;
  #phase: 'before' | 'chaos' | 'after' = 'before';
  #decisions = 0;
  #schedules = 0;
  #branches = 0;
  #isCut = false;

  constructor(options: ExplorationOptions) {
    this.#options = options;
  }

  /** Number of decisions in the chaos phase so far. */
  get decisions(): number {
    return this.#decisions;
  }

  /** Number of decisions for which this search tries alternatives. */
  get branches(): number {
    return this.#branches;
  }

  /** Whether the run ended in a state that was searched before. */
  get isCut(): boolean {
    return this.#isCut;
  }

  scheduled(event: QueuedEvent, now: Micros, line: object | undefined): void {
    if (line !== undefined) this.#lines.set(event, line);
    if (this.#phase === 'before') return;
    const history = mixedNumber(this.#step, ++this.#stepScheduled);
    this.#origins.set(event, { at: now, generation: this.#stepAt === now ? this.#stepGeneration + 1 : 0, history });
  }

  begins(event: QueuedEvent, now: Micros): boolean {
    if (this.#isCut) return false;
    this.#enter(now);
    if (this.#phase === 'before') return true;
    this.#endStep();
    this.#enterInstant(now);
    const { at, generation, history } = this.#originOf(event);
    this.#stepAt = now;
    this.#stepGeneration = at === now ? generation : 0;
    this.#stepScheduled = 0;
    this.#step = mixed(mixed(mixedNumber(SEED, now), digestOf(event.what)), history);
    const component = componentOf(event);
    if (component === undefined) this.#barrier();
    else this.touched(component);
    return true;
  }

  touched(node: NodeId): void {
    if (this.#phase === 'before' || this.#stepTouched.includes(node)) return;
    this.#stepTouched.push(node);
    this.#step = mixed(this.#step, this.#historyOf(node));
  }

  emitted(body: ProgramEvent, now: Micros): void {
    this.#stepEvents.push(body.type);
    if (body.type !== 'phase') return;
    if ('phase' in body && body.phase === 'chaos') this.#beginsAt = now + this.#options.readyMicros;
    else if (this.#phase === 'chaos') this.#phase = 'after';
    else this.#beginsAt = Number.POSITIVE_INFINITY;
  }

  choose(ready: readonly QueuedEvent[], now: Micros): number {
    this.#enter(now);
    const index = this.#phase === 'before' ? 0 : this.#choose(ready, now);
    this.indexes.push(index);
    return index;
  }

  /** Called at the end of the run, whose last instant may be incomplete. */
  end(): void {
    this.#endStep();
    this.#endInstant(true);
  }

  /**
   * Decides between `choices` alternatives in the running step. Outside of the chaos phase it returns 0, the alternative without a fault.
   */
  chooseFault(choices: number): number {
    if (this.#phase !== 'chaos') return 0;
    const choice = this.#decide('fault', choices, choices, mixed(this.#state(), this.#step));
    this.#step = mixedNumber(this.#step, choice);
    return choice;
  }

  #enter(now: Micros): void {
    if (this.#phase === 'before' && now >= this.#beginsAt) this.#phase = 'chaos';
  }

  #choose(ready: readonly QueuedEvent[], now: Micros): number {
    const candidates = this.#candidates(ready);
    const [first] = candidates;
    if (first === undefined) throw new Error('choose was called without a ready event');
    const components = candidates.map((index) => componentOf(ready[index] as QueuedEvent)); // candidates index ready
    const world = candidates[components.indexOf(undefined)];
    if (world !== undefined) return world;
    if (candidates.length === 1 || this.#phase !== 'chaos') return first;
    this.#endStep();
    this.#enterInstant(now);
    const own = candidates.filter((_, i) => components[i] === components[0]);
    const ways = [...own, ...candidates.filter((_, i) => components[i] !== components[0])];
    const index = ways[this.#decide('schedule', ways.length, own.length, mixedNumber(this.#state(), now))];
    if (index === undefined) throw new Error('the search chose an alternative that does not exist');
    return index;
  }

  /**
   * Indexes of the events whose order matters. Their order depends only on histories, so equal states have equal alternatives. Timers and
   * messages of one process run in a fixed order, and so do events of one line, so only the first of them is an alternative.
   */
  #candidates(ready: readonly QueuedEvent[]): number[] {
    const candidates: number[] = [];
    for (const [index, event] of ready.entries()) {
      const line = this.#lines.get(event);
      const isLater = candidates.some((before) => {
        const other = ready[before];
        if (other === undefined || other.owner !== event.owner) return false;
        if (line !== undefined) return this.#lines.get(other) === line;
        return other.what === event.what && (event.what === 'timer' || event.what === 'message');
      });
      if (!isLater) candidates.push(index);
    }
    const origins = ready.map((event) => this.#originOf(event));
    return candidates.sort((one, other) => {
      const first = origins[one] ?? UNKNOWN; // candidates index ready
      const second = origins[other] ?? UNKNOWN;
      return (
        first.at - second.at ||
        first.generation - second.generation ||
        first.history.a - second.history.a ||
        first.history.b - second.history.b
      );
    });
  }

  #decide(kind: DecisionPoint['kind'], choices: number, own: number, state: Digest): number {
    const { choices: given, depth, isSearched } = this.#options;
    this.#decisions++;
    const left = Math.max(0, depth - this.#schedules);
    if (kind === 'schedule') this.#schedules++;
    if (this.#isCut || (kind === 'schedule' && left === 0)) return 0;
    const position = this.#branches++;
    const wanted = given[position];
    if (wanted === undefined && isSearched(state, left)) {
      this.#isCut = true;
      return 0;
    }
    if (wanted !== undefined && wanted >= choices) {
      throw new Error(
        `decision ${position} has ${choices} alternatives, but the route takes number ${wanted}: the same choices led to another state`,
      );
    }
    this.#open.push({ point: { kind, position, left, choices, own, entangled: false, state }, before: this.#instant.length });
    return wanted ?? 0;
  }

  #enterInstant(now: Micros): void {
    if (now === this.#instantAt) return;
    this.#endInstant(false);
    this.#instantAt = now;
  }

  /** Completes the branch points of an instant, since its steps are now known. */
  #endInstant(isCutShort: boolean): void {
    for (const { point, before } of this.#open) {
      this.points.push({ ...point, entangled: isCutShort || this.#areEntangled(this.#instant.slice(before)) });
    }
    this.#open = [];
    this.#instant = [];
  }

  #areEntangled(steps: readonly Step[]): boolean {
    if (steps.some(({ components }) => components.length > 1)) return true;
    const emitting = steps.filter(({ eventTypes }) => eventTypes.length > 0);
    return this.#options.readTypes.some((types) => {
      const read = emitting.filter(({ eventTypes }) => types === undefined || eventTypes.some((type) => types.includes(type)));
      return new Set(read.map(({ components }) => components[0])).size > 1;
    });
  }

  #originOf(event: QueuedEvent): Origin {
    // Events from before the search were scheduled in the same way in all runs.
    return this.#origins.get(event) ?? { at: 0, generation: 0, history: { a: 0, b: event.sequence } };
  }

  #historyOf(component: string): Digest {
    return this.#histories.get(component) ?? mixed(this.#epoch, digestOf(component));
  }

  #endStep(): void {
    for (const component of this.#stepTouched) this.#histories.set(component, mixed(this.#step, digestOf(component)));
    if (this.#stepTouched.length > 0) this.#instant.push({ components: this.#stepTouched, eventTypes: this.#stepEvents });
    this.#stepTouched = [];
    // The history of the step determines the event. That it was emitted at this point, and not earlier, is new.
    if (this.#stepEvents.some((type) => this.#isRead(type))) this.#history = mixed(this.#history, this.#step);
    this.#stepEvents = [];
  }

  #barrier(): void {
    this.#step = mixed(this.#step, this.#state());
    this.#epoch = this.#step;
    this.#histories = new Map();
  }

  #isRead(type: string): boolean {
    return this.#options.readTypes.some((eventTypes) => eventTypes === undefined || eventTypes.includes(type));
  }

  /** Adds the histories up, so that the order of the components does not matter. */
  #state(): Digest {
    let a = 0;
    let b = 0;
    for (const [component, history] of this.#histories) {
      const own = mixed(history, digestOf(component));
      a = (a + own.a) | 0;
      b = (b + own.b) | 0;
    }
    return mixed(mixed(mixed(SEED, { a, b }), this.#epoch), this.#history);
  }
}

const UNKNOWN: Origin = { at: 0, generation: 0, history: SEED };

/**
 * The component of the event. Undefined if it may touch every component. A boot may remove what the previous incarnation left in the
 * database.
 */
function componentOf(event: QueuedEvent): string | undefined {
  if (event.owner !== undefined) return event.what === 'boot' ? undefined : event.owner.machine;
  return event.what.startsWith(MESSAGE_TO) ? event.what.slice(MESSAGE_TO.length) : undefined;
}
