/** Shrinks generated calls. The plan of a failing run ends at its failure already, so these passes remove calls, and then simplify the rest. */
import {
  type CallDelay,
  type CallGap,
  type CallPlan,
  DELAYS_MS,
  isNested,
  LONG_DELAYS_MS,
  PLAN_FITS,
  type PlannedArgument,
  type PlannedCall,
  SHORT_DELAYS,
  TIMER_SIDES,
} from '../../../src/core/call-plan.js';
import type { Case } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { Minimiser } from './minimiser.js';

const DELAYS: readonly CallDelay[] = [...SHORT_DELAYS, ...DELAYS_MS];
/** Simpler values tried for one argument. fast-check offers the simplest first, and a list has some for each item. */
const SIMPLER_VALUES_MAX = 60;
/** With more calls, trying all pairs would take too many runs. */
const CALLS_IN_DETAIL_MAX = 12;

/** The plan of one caller, within the best case. */
class Caller {
  readonly #minimiser: Minimiser;
  readonly #name: string;

  constructor(minimiser: Minimiser, name: string) {
    this.#minimiser = minimiser;
    this.#name = name;
  }

  get plan(): CallPlan {
    return this.#planOf(this.#minimiser.best);
  }

  thinOut<T>(listOf: (plan: CallPlan) => readonly T[], withList: (plan: CallPlan, list: readonly T[]) => CallPlan): Promise<boolean> {
    return this.#minimiser.thinOut(
      (run) => listOf(this.#planOf(run)),
      (run, list) => this.#caseWith(run, withList(this.#planOf(run), list)),
    );
  }

  takeFirst(plans: Iterable<CallPlan>): Promise<boolean> {
    return this.#minimiser.takeFirst(this.#casesOf(plans));
  }

  /** Whether a run with this plan has found that a value of it does not exist. */
  isUnfit(plan: CallPlan): boolean {
    return this.#minimiser.verdicts.get(canonical(this.#caseWith(this.#minimiser.best, plan)))?.invariant === PLAN_FITS;
  }

  *#casesOf(plans: Iterable<CallPlan>): Iterable<Case> {
    for (const plan of plans) yield this.#caseWith(this.#minimiser.best, plan);
  }

  #planOf(run: Case): CallPlan {
    return run.calls?.[this.#name] as CallPlan; // no pass removes a caller
  }

  #caseWith(run: Case, plan: CallPlan): Case {
    return { ...run, calls: { ...run.calls, [this.#name]: plan } };
  }
}

const forEachCaller =
  (pass: (caller: Caller) => Promise<unknown>) =>
  async (minimiser: Minimiser): Promise<boolean> => {
    const from = minimiser.best;
    for (const name of Object.keys(from.calls ?? {}).sort()) await pass(new Caller(minimiser, name));
    return minimiser.best !== from;
  };

const withCalls = (plan: CallPlan, calls: readonly PlannedCall[]): CallPlan => ({ ...plan, calls });

/** The gap before the call at this position, or before `close`. */
const gapAt = ({ calls, closeGap }: CallPlan, at: number): CallGap => calls[at]?.gap ?? closeGap;

function withGap(plan: CallPlan, at: number, gap: CallGap): CallPlan {
  const call = plan.calls[at];
  return call === undefined ? { ...plan, closeGap: gap } : withCalls(plan, plan.calls.with(at, { ...call, gap }));
}

/** The shorter ones. A short delay is simpler than a call inside a callback, or a wait for a timer. */
function simplerDelays(gap: CallGap): readonly CallDelay[] {
  if (isNested(gap)) return DELAYS;
  if (gap === 'timeouts') return [...DELAYS, { timer: 0, side: 'after' }];
  if (typeof gap === 'object') {
    const nearer = Array.from({ length: gap.timer }, (_, timer) => ({ ...gap, timer }));
    return [...DELAYS, ...nearer, ...TIMER_SIDES.slice(0, TIMER_SIDES.indexOf(gap.side)).map((side) => ({ ...gap, side }))];
  }
  if (typeof gap === 'number') return [...SHORT_DELAYS, ...[...DELAYS_MS, ...LONG_DELAYS_MS].filter((ms) => ms < gap)];
  return DELAYS.slice(0, DELAYS.indexOf(gap));
}

/** Without one call, and with the following one at about its former time. */
function* withoutCall(plan: CallPlan, at: number): Iterable<CallPlan> {
  const own = gapAt(plan, at);
  const next = gapAt(plan, at + 1);
  const without = withCalls(plan, plan.calls.toSpliced(at, 1));
  yield without;
  yield withGap(without, at, typeof own === 'number' && typeof next === 'number' ? own + next : own);
  if (isNested(own) || isNested(next)) for (const gap of ['turn', 20, 400] as const) yield withGap(without, at, gap);
}

/** Without the calls of callbacks that a removed call has caused, so that the later ones keep their behaviour. */
function* withoutBehaviours(plan: CallPlan, positionMax: number): Iterable<CallPlan> {
  const entries = Object.entries(plan.callbacks);
  for (let at = 0; at <= positionMax; at++) {
    yield { ...plan, callbacks: Object.fromEntries(entries.map(([name, list]) => [name, list.toSpliced(at, 1)])) };
    for (const [name, list] of entries) yield { ...plan, callbacks: { ...plan.callbacks, [name]: list.toSpliced(at, 1) } };
  }
}

/** Removals that need a second change, as when a `release` goes with its `acquire`. */
function* withTwoChanges(plan: CallPlan): Iterable<CallPlan> {
  const positions = [...plan.calls.keys()];
  for (const at of positions) yield* withoutCall(plan, at);
  if (positions.length > CALLS_IN_DETAIL_MAX) return;
  for (const at of positions) yield* withoutBehaviours(withCalls(plan, plan.calls.toSpliced(at, 1)), at);
  for (const second of positions)
    for (const first of positions.slice(0, second)) yield withCalls(plan, plan.calls.toSpliced(second, 1).toSpliced(first, 1));
}

/** Removes calls, and then puts options and callbacks back to their defaults. */
export const fewerCalls = forEachCaller(async (caller) => {
  await caller.thinOut(({ calls }) => calls, withCalls);
  await caller.thinOut(
    ({ options }) => Object.entries(options),
    (plan, options) => ({ ...plan, options: Object.fromEntries(options) }),
  );
  for (const name of Object.keys(caller.plan.callbacks).sort())
    await caller.thinOut(
      ({ callbacks }) => callbacks[name] ?? [],
      (plan, list) => ({ ...plan, callbacks: { ...plan.callbacks, [name]: list } }),
    );
});

export const fewerCallsWithOtherChanges = forEachCaller(async (caller) => {
  while (await caller.takeFirst(withTwoChanges(caller.plan)));
});

function simplerArguments(argument: PlannedArgument): readonly PlannedArgument[] {
  switch (argument.kind) {
    case 'id':
      return [];
    case 'handle':
      return Array.from({ length: argument.nth }, (_, nth) => ({ ...argument, nth }));
    case 'value':
      return Array.from({ length: SIMPLER_VALUES_MAX }, (_, nth) => ({ ...argument, path: `${argument.path}:${nth}` }));
    case 'signal': {
      const { aborts } = argument;
      if (aborts === 'never') return [];
      return (['never', ...(aborts === 'before' ? [] : simplerDelays(aborts))] as const).map((simpler) => ({
        ...argument,
        aborts: simpler,
      }));
    }
  }
}

function* withSimplerArgument(caller: Caller, at: number, nth: number): Iterable<CallPlan> {
  const { plan } = caller;
  const call = plan.calls[at] as PlannedCall; // simplifying removes no call and no argument
  for (const simpler of simplerArguments(call.args[nth] as PlannedArgument)) {
    const candidate = withCalls(plan, plan.calls.with(at, { ...call, args: call.args.with(nth, simpler) }));
    yield candidate;
    // fast-check has no further value.
    if (caller.isUnfit(candidate)) return;
  }
}

function* withSimplerBehaviour(plan: CallPlan, name: string, at: number): Iterable<CallPlan> {
  const list = plan.callbacks[name] ?? [];
  const behaviour = list[at];
  if (behaviour === undefined) return;
  const simpler = [{ ...behaviour, fails: false }, ...simplerDelays(behaviour.takes).map((takes) => ({ ...behaviour, takes }))];
  for (const one of simpler) yield { ...plan, callbacks: { ...plan.callbacks, [name]: list.with(at, one) } };
}

/** Simplifies each argument, callback and gap. */
export const simplerCalls = forEachCaller(async (caller) => {
  const { calls, callbacks } = caller.plan;
  for (const [at, { args }] of calls.entries())
    for (const nth of args.keys()) while (await caller.takeFirst(withSimplerArgument(caller, at, nth)));
  for (const [name, list] of Object.entries(callbacks))
    for (const at of list.keys()) while (await caller.takeFirst(withSimplerBehaviour(caller.plan, name, at)));
  for (let at = 0; at <= calls.length; at++) {
    const { plan } = caller;
    await caller.takeFirst(simplerDelays(gapAt(plan, at)).map((gap) => withGap(plan, at, gap)));
  }
});
