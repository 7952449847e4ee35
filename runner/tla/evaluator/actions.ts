/** Gives the steps of a spec their names. `Next` is divided at `\/` and `\E`, and each call that remains is an action with its arguments. */
import type { ActionCall } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { partOf } from '../model-checkers/tla/syntax.js';
import { formatValue } from '../model-checkers/tla-value.js';
import { type Bindings, NO_BINDINGS, type State } from './machine.js';
import { plainOf } from './plain-values.js';
import type { Behaviour, Program } from './program.js';
import { bodyOf, LEVEL, originalOf, sourceOf, type Term, type TermOf } from './terms.js';
import { EvaluationError } from './values.js';

/** A part of `Next`, with values for the names that are bound around it. */
export interface Disjunct {
  readonly term: Term;
  readonly bindings: Bindings;
}

const ACTIONS_MAX = 1_000;

const isCall = (term: Term): term is TermOf<'call'> => term.kind === 'call' && bodyOf(term.definition) !== undefined;

/** Whether a formula consists of calls under `\/` and `\E` that pass the test. */
function isList(term: Term, passes: (term: Term) => boolean): boolean {
  if (term.kind === 'or') return term.parts.every((part) => isList(part, passes));
  return passes(term) && (term.kind === 'exists' ? isList(partOf(term, -1), passes) : isCall(term));
}

/** A call that adds arguments of its own is a part of the action around it. PlusCal writes one with only `self` for a label. */
const isDividable = ({ kind, parts }: Term): boolean => kind !== 'call' || parts.every(({ place }) => sourceOf(place) === 'self');

/** The action of `[][Next]_vars` is only the name of the next-state relation. */
function relationOf({ next }: Behaviour, { config }: Program): Term {
  return (config.specification !== undefined && isCall(next) && next.parts.length === 0 && bodyOf(originalOf(next.definition))) || next;
}

/** Calls `visit` with each disjunct until it returns true. With `isDeep`, a call that is itself a list of actions is divided too. */
function eachDisjunct(program: Program, { term, bindings }: Disjunct, isDeep: boolean, visit: (disjunct: Disjunct) => boolean): boolean {
  const inner = (part: Term, own = bindings): boolean => eachDisjunct(program, { term: part, bindings: own }, isDeep, visit);
  if (term.kind === 'or') return term.parts.some((part) => inner(part));
  if (term.kind === 'exists') return program.expressions.choices(term)(bindings, (own) => inner(partOf(term, -1), own));
  const body = isDeep && isCall(term) ? bodyOf(term.definition) : undefined;
  const isAction = (part: Term): boolean => program.levels.of(part) === LEVEL.action;
  if (!isCall(term) || body === undefined || !isDividable(body) || !isList(body, isAction)) return visit({ term, bindings });
  return inner(body, program.expressions.entry(term)(bindings));
}

function callOf({ expressions }: Program, { term, bindings }: Disjunct): ActionCall | null {
  if (!isCall(term)) return null;
  const { name } = term;
  if (term.parts.some(({ kind }) => kind === 'operator')) return { name, args: [], label: name };
  const args = term.parts.map((part) => plainOf(expressions.value(part)(bindings)));
  return { name, args, label: args.length === 0 ? name : `${name}(${args.map(formatValue).join(', ')})` };
}

/** All actions, for a state graph. Throws ModelCheckError unless they are the same in every state. */
export function actionsOf(program: Program, behaviour: Behaviour): readonly (Disjunct & { readonly call: ActionCall })[] {
  const { module } = program.model;
  const term = relationOf(behaviour, program);
  const isConstant = (part: Term): boolean => part.kind !== 'operator' && program.levels.of(part) === LEVEL.constant;
  if (!isList(term, ({ kind, parts }) => (kind === 'exists' ? parts.slice(0, -1) : parts).every(isConstant)))
    throw new ModelCheckError(
      'unsupported',
      `Next of ${module} is not a list of actions whose arguments come from constant sets, so its steps have no names; ` +
        'write one action on each line, and let actions test what depends on the state',
    );
  const actions = new Map<string, Disjunct & { readonly call: ActionCall }>();
  const add = (disjunct: Disjunct): boolean => {
    const call = callOf(program, disjunct);
    if (call !== null) actions.set(call.label, { ...disjunct, call });
    return actions.size > ACTIONS_MAX;
  };
  if (program.evaluating(() => eachDisjunct(program, { term, bindings: NO_BINDINGS }, false, add)))
    throw new ModelCheckError(
      'unsupported',
      `Next of ${module} has more than ${ACTIONS_MAX} actions with arguments; use smaller constants`,
    );
  return [...actions.values()];
}

export interface NamedStep {
  /** Null for a disjunct that is no call. */
  readonly action: ActionCall | null;
  readonly state: State;
}

/** The first step from this state to a wanted one. Undefined if there is none. */
export function stepFrom(program: Program, behaviour: Behaviour, from: State, isWanted: (state: State) => boolean): NamedStep | undefined {
  const { machine, steps } = program;
  let found: NamedStep | undefined;
  const nameOf = (disjunct: Disjunct): ActionCall | null => {
    try {
      return callOf(program, disjunct);
    } catch (error) {
      // The action did not need that argument, or it is an infinite set.
      if (error instanceof EvaluationError) return null;
      throw error;
    }
  };
  machine.begin(from);
  eachDisjunct(program, { term: relationOf(behaviour, program), bindings: NO_BINDINGS }, true, (disjunct) =>
    steps.of(disjunct.term)(disjunct.bindings, () => {
      const state = machine.assigned(disjunct.term);
      if (isWanted(state)) found = { action: nameOf(disjunct), state };
      return found !== undefined;
    }),
  );
  return found;
}
