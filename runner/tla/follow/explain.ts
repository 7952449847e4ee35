/**
 * Has TLC say why it rejects a step. In place of that step, it evaluates the conjuncts of the action in order, then `Next`, the logged state,
 * the invariants and the action properties. It prints the number of each part that it reaches, and the last one is the reason.
 */
import type { LoggedStep } from '../../../src/core/mapping.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { Definition } from './definitions.js';
import { type Reason, stepsOf } from './follow.js';
import { HIDDEN_MAX } from './follow-all.js';
import { actionFormula, followModule, MARK, type Probe, stateFormulas } from './follow-module.js';
import type { Requirement } from './followed-spec.js';
import { callText, copyOf, formOf, parametersOf, type Tokens } from './formula.js';
import { differingValue, falseConjunct, noSuchStep, notOffered, violatedRequirement, withState } from './reasons.js';
import { runModule, type Tlc } from './run-module.js';
import { withoutBugs } from './sentences.js';
import type { Follower, Shape } from './shapes.js';

/** The reason, if this part is the last that TLC reaches. `shown` is what TLC has printed with it, and `line` the step. */
type Part = (shown: string, line: string) => Omit<Reason, 'state'>;

class Probes implements Probe {
  /** `depth` counts the parts of its alternative before it. Of several alternatives, the one that gets furthest has the reason. */
  readonly parts: { readonly part: Part; readonly depth: number }[] = [];
  readonly init: string;
  readonly #follower: Follower;
  #depth = 0;

  constructor(follower: Follower) {
    this.#follower = follower;
    const { invariants, initially } = follower.spec;
    this.init = ['TRUE', ...this.#required([...invariants, ...initially], '')].join(' /\\ ');
  }

  step(shape: Shape, values: readonly string[], definitions: Set<string>): string {
    const { spec } = this.#follower;
    const { action = '', variables } = shape;
    const definition = spec.byName.get(action);
    const noStep = noSuchStep(spec);
    this.#depth = 0;
    return [
      `$TLC!PrintT(<<"${MARK}", $run, "state", [${spec.variables.map((name) => `${name} |-> ${name}`).join(', ')}]>>)`,
      this.#reached((_, line) => notOffered(stepIn(line, action), spec)),
      actionFormula(shape, values, this.#follower, definitions, definition && this.#probed(action, definition, definitions, noStep)),
      ...(shape.needsNext ? ['$SpecNext'] : []),
      ...stateFormulas(shape, values).flatMap((formula, at) => [this.#reached(differs(variables[at] ?? ''), `${variables[at]}'`), formula]),
      ...this.#required(spec.invariants, "'"),
      ...this.#required(spec.actionProperties, ''),
    ].join(' /\\ ');
  }

  #reached(part: Part, shown = '0'): string {
    return `$Reached(${this.parts.push({ part, depth: this.#depth++ }) - 1}, ${shown})`;
  }

  #required(requirements: readonly Requirement[], prime: string): readonly string[] {
    return requirements.flatMap(({ name, formula }) => {
      return [this.#reached(() => violatedRequirement(name, this.#follower.spec)), `(IF (${formula})${prime} THEN TRUE ELSE FALSE)`];
    });
  }

  /** The name of a copy of the action that prints its progress. @param after the reason if `Next` rejects what the action allows */
  #probed(action: string, definition: Definition, definitions: Set<string>, after: Reason): string {
    const name = `$Probe${this.parts.length}`;
    const parameters = parametersOf(definition);
    const isCopied = definition.instance === undefined && !this.#follower.spec.replaced.has(action);
    const body = isCopied
      ? this.#conjuncts(definition.body, definition)
      : `${this.#reached(() => ({ why: `${action} is not enabled` }))} /\\ ${callText(action, parameters)}`;
    definitions.add(`${callText(name, parameters)} == (${body}) /\\ ${this.#reached(() => after)}`);
    return name;
  }

  #conjuncts(tokens: Tokens, definition: Definition): string {
    const { file } = definition;
    const { spec, isExact } = this.#follower;
    const form = formOf(tokens);
    const inner = (part: Tokens): string => `(${this.#conjuncts(part, definition)})`;
    if (form.kind === 'and') return form.parts.map(inner).join(' /\\ ');
    const text = isExact ? withoutBugs(tokens) : undefined;
    const reached = this.#reached((_, line) => falseConjunct(tokens, file, stepIn(line, definition.name), spec, text));
    if (form.kind === 'binder') return `${reached} /\\ ${copyOf(form.head, file)}${inner(form.body)}`;
    if (form.kind === 'if') return `IF (${copyOf(form.condition, file)}) THEN ${form.branches.map(inner).join(' ELSE ')}`;
    return `${reached} /\\ (${copyOf(tokens, file)})`;
  }
}

const stepIn = (line: string, action: string): LoggedStep => stepsOf(line).find((step) => step.action === action) ?? { action };

const differs =
  (variable: string): Part =>
  (shown, line) => {
    const logged = stepsOf(line).find(({ state }) => state?.[variable] !== undefined)?.state?.[variable];
    return differingValue(variable, logged, shown);
  };

/**
 * The reason for each of these instances, whose last step TLC has rejected. It is undefined where TLC cannot evaluate the copies, as for an
 * action that uses a `LOCAL` definition.
 */
export async function explainAll(
  follower: Follower,
  instances: readonly string[],
  names: readonly string[],
  tlc: Tlc,
): Promise<readonly (Reason | undefined)[]> {
  const reasons = await probed(follower, instances, names, tlc);
  const unoffered = instances.filter((_, at) => reasons[at]?.isNotOffered === true);
  if (unoffered.length === 0 || follower.avoidsCopies) return reasons;
  // With the logged arguments themselves, a conjunct may say what is wrong with them.
  const closer = await probed({ ...follower, avoidsCopies: true }, unoffered, names, tlc);
  return instances.map((lines, at) => closer[unoffered.indexOf(lines)] ?? reasons[at]);
}

async function probed(
  follower: Follower,
  instances: readonly string[],
  names: readonly string[],
  tlc: Tlc,
): Promise<readonly (Reason | undefined)[]> {
  const probe = new Probes(follower);
  const module = followModule(follower, instances, names, { hiddenMax: HIDDEN_MAX, showsProgress: false, probe });
  const result = await runModule(module, tlc).catch((error: unknown) => {
    if (error instanceof ModelCheckError) return undefined;
    throw error;
  });
  const found = instances.map(() => ({
    state: '',
    isProbed: false,
    depth: -1,
    best: -1,
    shown: '',
    bestState: '',
    last: -1,
    lastShown: '',
  }));
  for (const { instance, what, rest } of result?.error === undefined ? (result?.printed ?? []) : []) {
    const own = found[instance];
    if (own === undefined) continue;
    // What was printed for the first states is no reason, if TLC gets to the step.
    if (what === 'state') Object.assign(own, { state: rest }, own.isProbed ? {} : { isProbed: true, depth: -1, last: -1 });
    const [, number, shown = ''] = (what === 'reached' && /^(\d+), (.*)$/.exec(rest)) || [];
    const { depth = -1 } = probe.parts[Number(number)] ?? {};
    if (depth > own.depth) Object.assign(own, { depth, best: Number(number), shown, bestState: own.state });
    if (Number(number) > own.last) Object.assign(own, { last: Number(number), lastShown: shown });
  }
  return found.map(({ best, shown, bestState, last, lastShown }, at) => {
    const line = instances[at]?.split('\n').at(-1) ?? '';
    const reason = probe.parts[best]?.part(shown, line);
    const ofLast = last === best ? undefined : probe.parts[last]?.part(lastShown, line);
    return reason && { ...(bestState === '' ? reason : withState(reason, bestState)), ...(ofLast?.isNotOffered && { isNotOffered: true }) };
  });
}
