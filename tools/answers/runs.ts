/**
 * Runs seeds of a scenario while clients get true or false answers. The threads of `answers-main.ts` load it. Runs are not held against the
 * specs, because the report says which invariants read an answer.
 */
import { faults } from '../../faults/index.js';
import { find } from '../../runner/cases/catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { simulateCase } from '../../runner/runs/simulate-case.js';
import { scenarios } from '../../scenarios/index.js';
import { type Answer, type Lie, Liar } from './lie.js';
import { falsifying, type Tell } from './seam.js';
import type { Catalogue } from '../../src/core/catalogue.js';

/** Without specs. */
const catalogue: Catalogue = { scenarios, faults, invariants: [], bugs: [] };

/** The invariant that a run violates, or its verdict if none ended it. Undefined if it passes. */
async function run(scenario: string, seed: number, tell: Tell, judged = true): Promise<string | undefined> {
  const drawn = draw(seed, find('scenario', catalogue.scenarios, scenario), { faults: catalogue.faults });
  try {
    const simulated = await falsifying(tell, () => simulateCase(drawn, catalogue, { judged }));
    if (typeof simulated === 'string') throw new Error(simulated);
    const { verdict, violations } = simulated.run;
    return verdict === 'pass' ? undefined : (violations[0]?.invariant ?? verdict);
  } catch (error) {
    // A checker throws if it cannot read an answer.
    if (error instanceof TypeError) return 'crash';
    throw error;
  }
}

/** The true answers of one seed. */
export interface Truth {
  readonly scenario: string;
  readonly seed: number;
  readonly answers: readonly Answer[];
}

async function truthOf(scenario: string, seed: number): Promise<Truth> {
  const answers: Answer[] = [];
  const keep: Tell = (answer) => {
    answers.push(answer);
    return answer.result;
  };
  await run(scenario, seed, keep, false);
  return { scenario, seed, answers };
}

/** The first seed in which the lie was noticed, and the answers that were false until then. */
export interface Trial {
  readonly found: { readonly by: string; readonly seed: number } | undefined;
  readonly changed: number;
}

/** Runs that fail without a lie too, by scenario and seed. */
const failing = new Map<string, Promise<boolean>>();
function failsAnyway(scenario: string, seed: number): Promise<boolean> {
  const name = `${scenario} ${seed}`;
  const known = failing.get(name) ?? run(scenario, seed, ({ result }) => result).then((by) => by !== undefined);
  failing.set(name, known);
  return known;
}

async function tryLie(lie: Lie, scenario: string, seeds: readonly number[]): Promise<Trial> {
  let changed = 0;
  for (const seed of seeds) {
    const liar = new Liar(lie);
    const by = await run(scenario, seed, (answer) => liar.tell(answer));
    changed += liar.changed;
    if (by !== undefined && liar.changed > 0 && !(await failsAnyway(scenario, seed))) return { found: { by, seed }, changed };
  }
  return { found: undefined, changed };
}

export type Order =
  | { readonly kind: 'truth'; readonly scenario: string; readonly seeds: readonly number[] }
  | { readonly kind: 'lie'; readonly lie: Lie; readonly scenario: string; readonly seeds: readonly number[] };

export default async function carryOut(order: Order): Promise<readonly Truth[] | Trial> {
  if (order.kind === 'lie') return tryLie(order.lie, order.scenario, order.seeds);
  const truths: Truth[] = [];
  for (const seed of order.seeds) truths.push(await truthOf(order.scenario, seed));
  return truths;
}
