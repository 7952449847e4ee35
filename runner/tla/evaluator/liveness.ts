/** Checks the temporal properties of a model. It records the steps of a search, and then looks for a fair behaviour that violates one. */
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { acceptedLasso } from './fair-cycles.js';
import { HOLDS } from './solver.js';
import { NO_BINDINGS, type Solver, type State } from './machine.js';
import { type Behaviour, type Conjunct, type Program, refuseLacking } from './program.js';
import type { StateSpace } from './state-space.js';
import { IntegerList } from './state-table.js';
import { Tableau, type Valuation } from './tableau.js';
import { type Formula, not, operandsOf, TemporalReader } from './temporal.js';
import { itemAt } from './values.js';

/** A behaviour that goes on forever. After its last state, it returns to the one at `loopTo`, or stays if that is the last. */
export interface EndlessPath {
  readonly property: string;
  readonly path: readonly State[];
  readonly loopTo: number;
}

export class Liveness {
  readonly #program: Program;
  readonly #reader: TemporalReader;
  readonly #fairness: readonly Formula[];
  /** Each is one way to violate a property. */
  readonly #violations: readonly { readonly name: string; readonly formula: Formula }[];
  readonly #stutter: Solver;
  readonly #offsets = new IntegerList();
  readonly #targets = new IntegerList();
  readonly #valuationIds = new IntegerList();
  readonly #valuations = new Map<Valuation, number>();
  /** Of the current state. Several actions may take the same step. */
  readonly #reached = new Set<number>();

  /** Throws ModelCheckError. */
  constructor(program: Program, { temporal }: Behaviour, properties: readonly Conjunct[]) {
    const { config, machine, model } = program;
    if ((config.symmetry ?? config.view) !== undefined)
      throw new ModelCheckError(
        'unsupported',
        `${model.configName}: the embedded model checker lacks temporal properties with SYMMETRY or VIEW, which can make their verdict wrong`,
      );
    refuseLacking(temporal);
    const reader = new TemporalReader(program);
    this.#program = program;
    this.#reader = reader;
    this.#fairness = program.evaluating(() => temporal.flatMap((term) => operandsOf('and', reader.read(term))));
    this.#violations = program.evaluating(() =>
      properties.flatMap(({ name, term }) => operandsOf('or', not(reader.read(term))).map((formula) => ({ name, formula }))),
    );
    this.#stutter = machine.variables.reduce(
      (rest: Solver, _, index) => (bindings, then) => machine.assign(index, itemAt(machine.current as State, index), rest, bindings, then),
      HOLDS,
    );
  }

  /** Begins the steps of the next state, with the one that stays in it. */
  leave(source: number, state: State): void {
    this.#offsets.push(this.#targets.length);
    this.#reached.clear();
    this.#program.machine.begin(state);
    this.#stutter(NO_BINDINGS, () => {
      this.reach(source);
      return false;
    });
  }

  /** Records the step that the machine has. */
  reach(target: number): void {
    if (this.#reached.has(target)) return;
    this.#reached.add(target);
    let valuation = '';
    for (const condition of this.#reader.conditions) valuation += this.#program.machine.force(condition) === true ? '1' : '0';
    if (!this.#valuations.has(valuation)) this.#valuations.set(valuation, this.#valuations.size);
    this.#targets.push(target);
    this.#valuationIds.push(this.#valuations.get(valuation) ?? 0);
  }

  /** After the search. Undefined if all properties hold. */
  violation(space: StateSpace, initialCount: number): EndlessPath | undefined {
    this.#offsets.push(this.#targets.length);
    const valuations = [...this.#valuations.keys()];
    const valuationOf = (step: number): Valuation => itemAt(valuations, this.#valuationIds.at(step));
    const graph = { initialCount, offsets: this.#offsets, targets: this.#targets, valuationOf };
    for (const { name, formula } of this.#violations) {
      const lasso = acceptedLasso(graph, new Tableau([...this.#fairness, ...operandsOf('and', formula)]), () => space.checkMemory());
      if (lasso === undefined) continue;
      // No formula of TLA+ can tell whether a behaviour stutters.
      const withoutStuttering = (ids: readonly number[]): readonly number[] => ids.filter((id, at) => id !== ids[at - 1]);
      const loopTo = withoutStuttering(lasso.path).length - 1;
      const ids = withoutStuttering([...lasso.path, ...lasso.cycle]);
      return { property: name, path: ids.slice(0, Math.max(ids.length - 1, loopTo + 1)).map((id) => space.state(id)), loopTo };
    }
    return undefined;
  }
}
