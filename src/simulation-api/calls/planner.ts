/** Makes the choices of one `sim.calls()`: from the case if that has them, and otherwise from the seed. */
import {
  type CallbackBehaviour,
  type CallDelay,
  type CallGap,
  type CallPlan,
  DELAYS_MS,
  LONG_DELAYS_MS,
  type PlannedArgument,
  type PlannedCall,
  SHORT_DELAYS,
  TIMER_SIDES,
} from '../../core/call-plan.js';
import type { Random } from '../../core/ports.js';
import { FIRST_VALUE, VALUE_SEEDS } from '../values.js';

/** The kinds of each method's arguments. */
export type Signatures = ReadonlyMap<string, readonly PlannedArgument['kind'][]>;

export interface Planner {
  /** The position of the option's value among so many. */
  option(name: string, values: number): number;
  /** Asked for in order. Undefined after the last. */
  call(nth: number, signatures: Signatures): PlannedCall | undefined;
  readonly closeGap: CallGap;
  /** Asked for in order. */
  behaviour(callback: string, nth: number, mayFail: boolean): CallbackBehaviour;
  /** The test has made a callback or a listener, so calls can come inside one. */
  allowNesting(): void;
  /** What it has chosen so far. So the plan of a failing run ends at its failure. */
  plan(): CallPlan;
}

const CALLS_MAX = 20;
/** A seed picks one of these bounds. In a long run, later calls often repair what would have been found at its end. */
const CALLS_BOUNDS: readonly number[] = [5, CALLS_MAX, CALLS_MAX];
/** In so many seeds, no gap takes a millisecond. So calls pile up behind slow callbacks. */
const BURST_ONE_IN = 3;
/** How many of three calls of a callback fail, picked once for each callback. */
const FAILING_THIRDS: readonly number[] = [0, 0, 0, 1, 1, 3];
/** A callback has only a few durations in one run, so that its calls often end together. */
const DURATIONS_MAX = 5;
/** Later calls of a callback succeed, so that code which retries comes to an end. */
const FAILING_CALLS_MAX = 8;
export const BEHAVIOURS_MAX = 50;
/** For the calls after those. It lets time pass, since the code under test may poll a callback in a loop. */
const STEADY: CallbackBehaviour = { takes: 50, fails: false };
const HANDLES_MAX = 4;
const PLAIN_GAP_MS = 100;
/** Where a seed takes long delays from. Most races need none, and time only moves them apart. */
const PACES = ['none', 'none', 'timers', 'timers and clocks'] as const;
/** In a seed with long delays, one in so many is long. The seed picks this for its gaps, and for each callback. */
const LONG_ONE_IN: readonly number[] = [2, 4, 8];
/** A seed has only a few, so that its gaps add up to the limits between them. */
const LONG_DELAYS_PER_SEED = 2;
const TIMERS_MAX = 4;

const own = <T>(record: Readonly<Record<string, T>>, name: string): T | undefined =>
  Object.hasOwn(record, name) ? record[name] : undefined;

export const storedPlanner = (plan: CallPlan): Planner => ({
  option: (name) => own(plan.options, name) ?? 0,
  call: (nth) => plan.calls[nth],
  closeGap: plan.closeGap,
  behaviour(callback, nth) {
    const planned = own(plan.callbacks, callback) ?? [];
    return nth >= BEHAVIOURS_MAX ? STEADY : (planned[nth] ?? { takes: planned.at(-1)?.takes ?? 'now', fails: false });
  },
  allowNesting: () => undefined,
  plan: () => plan,
});

const delayOf = (random: Random): CallDelay => (random.chance(1, 2) ? random.pick(SHORT_DELAYS) : random.pick(DELAYS_MS));

/** Replaces some delays of one seed by long ones. */
class Pace {
  readonly #hasLong: boolean;
  readonly #longMs: readonly number[];

  constructor(random: Random) {
    const pace = random.pick(PACES);
    this.#hasLong = pace !== 'none';
    this.#longMs = Array.from({ length: pace === 'timers and clocks' ? LONG_DELAYS_PER_SEED : 0 }, () => random.pick(LONG_DELAYS_MS));
  }

  /** For one series of delays. The result gives a long delay, or undefined. */
  series(random: Random): () => CallDelay | undefined {
    const oneIn = random.pick(LONG_ONE_IN);
    return () => {
      if (!this.#hasLong || !random.chance(1, oneIn)) return undefined;
      if (this.#longMs.length > 0 && random.chance(3, 4)) return random.pick(this.#longMs);
      return random.chance(1, 4) ? 'timeouts' : { timer: random.int(TIMERS_MAX), side: random.pick(TIMER_SIDES) };
    };
  }
}

/** How one callback behaves in one run. */
interface Habit {
  readonly random: Random;
  readonly durations: readonly CallDelay[];
  readonly longDuration: () => CallDelay | undefined;
  readonly failingThirds: number;
  readonly behaviours: CallbackBehaviour[];
}

export class SeededPlanner implements Planner {
  readonly #random: Random;
  readonly #isPlain: boolean;
  readonly #ofCalls: Random;
  readonly #count: number;
  readonly #isBurst: boolean;
  readonly #pace: Pace;
  readonly #longGap: () => CallDelay | undefined;
  readonly #options = new Map<string, number>();
  readonly #calls: PlannedCall[] = [];
  readonly #habits = new Map<string, Habit>();
  #methods: readonly string[] | undefined;
  #closeGap: CallGap | undefined;
  #canNest = false;

  /** @param isPlain for the run before the seeds, which learns what the test uses: all methods in turn, and nothing that fails or aborts. */
  constructor(random: Random, isPlain: boolean) {
    this.#random = random;
    this.#isPlain = isPlain;
    this.#ofCalls = random.fork('calls');
    this.#count = isPlain ? CALLS_MAX : this.#ofCalls.between(1, this.#ofCalls.pick(CALLS_BOUNDS));
    this.#isBurst = this.#ofCalls.chance(1, BURST_ONE_IN);
    this.#pace = new Pace(random.fork('pace'));
    this.#longGap = this.#pace.series(random.fork('long gaps'));
  }

  option(name: string, values: number): number {
    const position = this.#isPlain ? 0 : this.#random.fork('options').fork(name).int(values);
    if (position > 0) this.#options.set(name, position);
    return position;
  }

  call(nth: number, signatures: Signatures): PlannedCall | undefined {
    if (nth >= this.#count) return undefined;
    const methods = (this.#methods ??= this.#subsetOf([...signatures.keys()]));
    const method = this.#isPlain ? (methods[nth % methods.length] as string) : this.#ofCalls.pick(methods); // a table is never empty
    const call = { gap: this.#gap(), method, args: (signatures.get(method) ?? []).map((kind) => this.#argument(kind)) };
    this.#calls.push(call);
    return call;
  }

  get closeGap(): CallGap {
    return (this.#closeGap ??= this.#isPlain ? PLAIN_GAP_MS : this.#anyGap());
  }

  behaviour(callback: string, nth: number, mayFail: boolean): CallbackBehaviour {
    if (nth >= BEHAVIOURS_MAX) return STEADY;
    const habit = this.#habits.get(callback) ?? this.#newHabit(callback);
    const fails = mayFail && nth < FAILING_CALLS_MAX && habit.random.chance(habit.failingThirds, 3);
    const behaviour = { takes: habit.longDuration() ?? habit.random.pick(habit.durations), fails };
    habit.behaviours.push(behaviour);
    return behaviour;
  }

  allowNesting(): void {
    this.#canNest = true;
  }

  plan(): CallPlan {
    return {
      options: Object.fromEntries(this.#options),
      calls: [...this.#calls],
      closeGap: this.#closeGap ?? 'now',
      callbacks: Object.fromEntries([...this.#habits].map(([name, { behaviours }]) => [name, [...behaviours]])),
    };
  }

  /** Swarm testing: a method such as `clear` would keep every seed from reaching some states. The first one counts twice. */
  #subsetOf(names: readonly string[]): readonly string[] {
    if (this.#isPlain) return names;
    const random = this.#random.fork('methods');
    return names.flatMap((name, nth) => (nth === 0 ? [name, name] : random.fork(name).chance(2, 3) ? [name] : []));
  }

  #gap(): CallGap {
    if (this.#isPlain) return PLAIN_GAP_MS;
    if (this.#isBurst) return this.#ofCalls.pick(SHORT_DELAYS);
    return this.#anyGap();
  }

  #anyGap(): CallGap {
    return this.#longGap() ?? (this.#ofCalls.chance(1, 3) && this.#canNest ? 'listener' : delayOf(this.#ofCalls));
  }

  #argument(kind: PlannedArgument['kind']): PlannedArgument {
    const random = this.#ofCalls;
    switch (kind) {
      case 'id':
        return { kind };
      case 'handle':
        return { kind, nth: random.int(HANDLES_MAX) };
      case 'value':
        return { kind, seed: random.int(VALUE_SEEDS), path: FIRST_VALUE };
      case 'signal':
        if (this.#isPlain || random.chance(1, 2)) return { kind, aborts: 'never' };
        return { kind, aborts: random.chance(1, 6) ? 'before' : this.#anyGap() };
    }
  }

  #newHabit(callback: string): Habit {
    const random = this.#random.fork('callbacks').fork(callback);
    const durations = this.#isPlain ? [1] : Array.from({ length: random.between(1, DURATIONS_MAX) }, () => delayOf(random));
    // A callback that is always quick lets the code reach the timers that it sets afterwards.
    const ofLong = random.fork('long');
    const longDuration = !this.#isPlain && ofLong.chance(1, 2) ? this.#pace.series(ofLong) : () => undefined;
    const habit = { random, durations, longDuration, failingThirds: this.#isPlain ? 0 : random.pick(FAILING_THIRDS), behaviours: [] };
    this.#habits.set(callback, habit);
    return habit;
  }
}
