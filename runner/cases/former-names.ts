/**
 * What programs written against kelpie-dst 0.1.0 (commit 0fd875a) hand to the library: invariants, faults, scenarios and options with the
 * names of then. Each is translated once, at the public functions. The rest of the project knows only the current names.
 */
import type { Fault, FaultParams } from '../../src/core/fault.js';
import type { Checker, Invariant, ViolationDetails } from '../../src/core/invariant.js';
import type { GoalPredicate, RunnableScenario, Scenario, Stage } from '../../src/core/scenario.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import type { Explorer } from '../../src/sim/kernel/explorer.js';
import type { TraceEvent, WorldEvent } from '../../src/core/trace.js';
import type { Choices } from '../../src/core/former-fields.js';
import type { SimulateOptions } from '../../src/sim/simulate-options.js';

/** @deprecated Use `ViolationDetails`. */
export type Breach = ViolationDetails;
/** @deprecated Use `Checker`. */
export type Fold = Checker;
/** @deprecated Use `ProgramEvent`. */
export type StoryEvent = ProgramEvent;
/** @deprecated Use `RunnableScenario`. */
export type SimScenario<Parts = unknown> = RunnableScenario<Parts>;
/** @deprecated Use `Stage`. */
export type SimStage<Parts> = Stage<Parts>;
/** @deprecated Use `neverBuggify`. */
export const noChoices: Choices = { choose: () => false };

interface FormerInvariant extends Omit<Invariant, 'statement' | 'eventTypes'> {
  /** @deprecated Use `statement`. */
  readonly promise: string;
  /** @deprecated Use `eventTypes`. */
  readonly hears?: readonly string[];
}

export interface FormerFaultFields<Params extends FaultParams> {
  /** @deprecated Use `target`. */
  aim?: Fault<Params>['target'];
  /** @deprecated Use `companions`. */
  brings?: Fault<Params>['companions'];
}

type FormerPredicate = ((event: TraceEvent) => boolean) & {
  /** @deprecated Use `eventTypes`. */
  readonly hears?: readonly string[];
};
type AcceptedPredicate = GoalPredicate | FormerPredicate;
type AcceptedGoal = AcceptedPredicate | { readonly watch: () => AcceptedPredicate };

export interface FormerScenarioFields {
  /** @deprecated Use `buggify`. */
  readonly choices?: Readonly<Record<string, string>>;
  /** @deprecated Use `kelpieSimulation`, whose runs are checked against the specs of Kelpie. */
  readonly runsKelpie?: boolean;
}

export interface FormerOptions {
  /** @deprecated Use `disabled`. */
  readonly muted?: readonly string[];
  /** @deprecated Use `keepAlive`. */
  readonly keeper?: (world: object) => void;
}

/** An explorer of then. */
export type FormerExplorer = Omit<Explorer, 'emitted'> & {
  /** @deprecated Use `emitted`. */
  readonly told: Explorer['emitted'];
};

export type Accepting<S> = Omit<S, 'invariants' | 'sometimes'> & {
  readonly invariants: readonly AcceptedInvariant[];
  readonly sometimes?: Readonly<Record<string, AcceptedGoal>>;
};

export type AcceptedInvariant<Body extends ProgramEvent = ProgramEvent | WorldEvent> = Invariant<Body> | FormerInvariant;
export type AcceptedFault<Params extends FaultParams = FaultParams> = Fault<Params> & FormerFaultFields<Params>;
export type AcceptedScenario<Parts = unknown> = Accepting<Scenario<Parts>> & FormerScenarioFields;
export type AcceptedOptions<Parts = unknown> = Omit<SimulateOptions<Parts>, 'scenario' | 'faults' | 'explorer'> &
  FormerOptions & {
    readonly explorer?: Explorer | FormerExplorer;
    readonly scenario: Accepting<RunnableScenario<Parts>>;
    /** Every fault that the case may name; all of the catalogue when left out. */
    readonly faults?: readonly (SimulateOptions['faults'][number] & Pick<FormerFaultFields<FaultParams>, 'aim'>)[];
  };

/** The object with these fields replaced. An instance of a class keeps its prototype. */
function withFields<T extends object>(value: T, fields: Readonly<Record<string, unknown>>): T {
  if (Object.getPrototypeOf(value) === Object.prototype) return { ...value, ...fields };
  const descriptors = Object.entries(fields).map(([name, field]) => [name, { value: field, enumerable: true }] as const);
  return Object.create(value, Object.fromEntries(descriptors)) as T;
}

/** The object under current names; itself when it has no former one. */
export function renamed<T extends object>(value: T, names: Readonly<Record<string, string>>): T {
  const former = Object.entries(names).filter(([name, current]) => name in value && !(current in value));
  return former.length === 0
    ? value
    : withFields(value, Object.fromEntries(former.map(([name, current]) => [current, Reflect.get(value, name)])));
}

export const currentInvariant = (invariant: AcceptedInvariant): Invariant =>
  renamed(invariant, { promise: 'statement', hears: 'eventTypes' }) as Invariant;

export const currentFault = <T extends object>(fault: T): T => renamed(fault, { aim: 'target', brings: 'companions' });

/** A fault of the catalogue under both names, for programs that read its fields. */
export function withFormerNames(fault: Fault): Fault & FormerFaultFields<FaultParams> {
  const { target, companions } = fault;
  return withFields(fault, {
    ...(target === undefined ? {} : { aim: target }),
    ...(companions === undefined ? {} : { brings: companions }),
  });
}

export function currentExplorer(explorer: Explorer | FormerExplorer): Explorer {
  if ('emitted' in explorer) return explorer;
  return {
    scheduled: (event, now, line) => explorer.scheduled(event, now, line),
    begins: (event, now) => explorer.begins(event, now),
    touched: (node) => explorer.touched(node),
    emitted: (body, now) => explorer.told(body, now),
    choose: (ready, now) => explorer.choose(ready, now),
  };
}

function currentPredicate(predicate: AcceptedPredicate): GoalPredicate {
  if (!('hears' in predicate) || predicate.hears === undefined) return predicate;
  return Object.assign((event: TraceEvent) => predicate(event), { eventTypes: predicate.hears });
}

const currentGoal = (goal: AcceptedGoal): GoalPredicate | { readonly watch: () => GoalPredicate } =>
  'watch' in goal ? { watch: () => currentPredicate(goal.watch()) } : currentPredicate(goal);

const currentScenarios = new WeakMap<object, object>();

/** A scenario under current names, with its invariants and coverage goals. */
export function currentScenario<S>(scenario: Accepting<S> & FormerScenarioFields): S {
  const known = currentScenarios.get(scenario);
  if (known !== undefined) return known as S;
  const { invariants, sometimes } = scenario;
  const goals = Object.entries(sometimes ?? {}).map(([name, goal]) => [name, currentGoal(goal)] as const);
  const current = withFields(renamed(scenario, { choices: 'buggify' }), {
    invariants: invariants.map(currentInvariant),
    ...(sometimes === undefined ? {} : { sometimes: Object.fromEntries(goals) }),
  });
  currentScenarios.set(scenario, current);
  return current as S;
}
