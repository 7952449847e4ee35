/**
 * Has TLC say why it rejects a step. In place of that step, it evaluates the conjuncts of the action in order, then `Next`, the logged state,
 * the invariants and the action properties. It prints the number of each part that it reaches, and the last one is the reason.
 */
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { Definition } from './definitions.js';
import { type Reason, stepsOf, valueText } from './follow.js';
import { HIDDEN_MAX } from './follow-all.js';
import { actionFormula, followModule, MARK, needsNext, type Probe, stateFormulas } from './follow-module.js';
import type { Requirement } from './followed-spec.js';
import { copyOf, formOf, oneLineOf, placeOf, type Tokens } from './formula.js';
import { runModule, type Tlc } from './run-module.js';
import type { Follower, Shape } from './shapes.js';
import { callText, parametersOf } from './ways.js';

/** The reason, if this part is the last that TLC reaches. `shown` is what TLC has printed with it, and `line` the step. */
type Part = (shown: string, line: string) => Omit<Reason, 'state'>;

const TEXT_LENGTH_MAX = 200;
const STATE_LENGTH_MAX = 1_200;
const cut = (text: string, length = TEXT_LENGTH_MAX): string => (text.length <= length ? text : `${text.slice(0, length)}...`);

class Probes implements Probe {
  readonly parts: Part[] = [];
  readonly init: string;
  readonly #follower: Follower;

  constructor(follower: Follower) {
    this.#follower = follower;
    const { invariants, initially } = follower.spec;
    this.init = ['TRUE', ...this.#required([...invariants, ...initially], '')].join(' /\\ ');
  }

  step(shape: Shape, values: readonly string[], definitions: Set<string>): string {
    const follower = this.#follower;
    const { spec } = follower;
    const { action, variables } = shape;
    const next = spec.next.trim();
    const first = shape.args === 'matched' ? `${next} offers ${action} no such arguments` : `${action} is not enabled`;
    return [
      `$TLC!PrintT(<<"${MARK}", $run, "state", [${spec.variables.map((name) => `${name} |-> ${name}`).join(', ')}]>>)`,
      this.#reached(() => ({ why: first })),
      actionFormula(shape, values, follower, definitions, this.#probed(action, definitions)),
      ...(needsNext(shape, follower) ? [this.#reached(() => ({ why: `${next} has no such step; check its arguments` })), '$SpecNext'] : []),
      ...stateFormulas(shape, values).flatMap((formula, at) => [this.#reached(differs(variables[at] ?? ''), `${variables[at]}'`), formula]),
      ...this.#required(spec.invariants, "'"),
      ...this.#required(spec.actionProperties, ''),
    ].join(' /\\ ');
  }

  #reached(part: Part, shown = '0'): string {
    return `$Reached(${this.parts.push(part) - 1}, ${shown})`;
  }

  #required(requirements: readonly Requirement[], prime: string): readonly string[] {
    return requirements.flatMap(({ name, formula }) => {
      const definition = this.#follower.spec.byName.get(name);
      const place = definition === undefined ? '' : ` (${placeOf(definition.body, definition.file)})`;
      return [
        this.#reached(() => ({ why: `it violates ${name}${place}`, violated: name })),
        `(IF (${formula})${prime} THEN TRUE ELSE FALSE)`,
      ];
    });
  }

  /** The name of a copy of the action that prints its progress. */
  #probed(action: string | undefined, definitions: Set<string>): string | undefined {
    const definition = action === undefined ? undefined : this.#follower.spec.byName.get(action);
    if (definition === undefined || definition.instance !== undefined) return undefined;
    const name = `$Probe${this.parts.length}`;
    definitions.add(`${callText(name, parametersOf(definition))} == ${this.#conjuncts(definition.body, definition)}`);
    return name;
  }

  #conjuncts(tokens: Tokens, definition: Definition): string {
    const { file } = definition;
    const form = formOf(tokens);
    const inner = (part: Tokens): string => `(${this.#conjuncts(part, definition)})`;
    if (form.kind === 'and') return form.parts.map(inner).join(' /\\ ');
    const reached = this.#reached(() => ({ why: `${cut(oneLineOf(tokens))} is false (${placeOf(tokens, file)})` }));
    if (form.kind === 'binder') return `${reached} /\\ ${copyOf(form.head, file)}${inner(form.body)}`;
    if (form.kind === 'if') return `IF (${copyOf(form.condition, file)}) THEN ${form.branches.map(inner).join(' ELSE ')}`;
    return `${reached} /\\ (${copyOf(tokens, file)})`;
  }
}

const differs =
  (variable: string): Part =>
  (shown, line) => {
    const logged = stepsOf(line).find(({ state }) => state?.[variable] !== undefined)?.state?.[variable];
    return { why: `it has ${variable} = ${cut(valueText(logged))}, and the spec ${variable} = ${cut(shown)}` };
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
  const probe = new Probes(follower);
  const module = followModule(follower, instances, names, { hiddenMax: HIDDEN_MAX, showsProgress: false, probe });
  const result = await runModule(module, tlc).catch((error: unknown) => {
    if (error instanceof ModelCheckError) return undefined;
    throw error;
  });
  const found = instances.map(() => ({ state: '', isProbed: false, best: -1, shown: '', bestState: '' }));
  for (const { instance, what, rest } of result?.error === undefined ? (result?.printed ?? []) : []) {
    const own = found[instance];
    if (own === undefined) continue;
    // What was printed for the first states is no reason, if TLC gets to the step.
    if (what === 'state') Object.assign(own, { state: rest }, own.isProbed ? {} : { isProbed: true, best: -1 });
    const [, number, shown = ''] = (what === 'reached' && /^(\d+), (.*)$/.exec(rest)) || [];
    const rank = Number(number);
    if (rank > own.best) Object.assign(own, { best: rank, shown, bestState: own.state });
  }
  return found.map(({ best, shown, bestState }, at) => {
    const reason = probe.parts[best]?.(shown, instances[at]?.split('\n').at(-1) ?? '');
    return reason && { ...reason, ...(bestState !== '' && { state: cut(bestState, STATE_LENGTH_MAX) }) };
  });
}
