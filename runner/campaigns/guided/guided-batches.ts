/**
 * The batches of a storm that learns from its coverage. It runs in generations. In each, a share of the runs change a case that has shown
 * something which no other run has. A generation begins when the one before is complete, so the cases do not depend on the workers.
 */
import type { Case } from '../../../src/core/run.js';
import { randomOf } from '../../../src/sim/random.js';
import { find } from '../../cases/catalogue.js';
import { type Batch, type BatchSource, CountedBatches } from '../storm/batches.js';
import type { Gathered } from '../storm/gathered.js';
import { caseAt, type Plan, runAt, runsOf } from '../storm/plan.js';
import { mutateCase } from './mutate-case.js';
import type { Catalogue } from '../../../src/core/catalogue.js';

/** Workers wait for each other at the end of a generation, so later ones are longer: a tenth of the runs so far. */
const GENERATION_MIN = 32;
const GENERATION_ONE_IN = 10;

export class GuidedBatches implements BatchSource {
  readonly #plan: Plan;
  readonly #catalogue: Catalogue;
  readonly #gathered: Gathered;
  #batches: CountedBatches;
  /** Of the batches of this generation. */
  #ends: Promise<void>[] = [];
  #parents: readonly (readonly number[])[] = [];
  #taken: Promise<unknown> = Promise.resolve();

  constructor(plan: Plan, catalogue: Catalogue, gathered: Gathered, batchSize: number) {
    this.#plan = plan;
    this.#catalogue = catalogue;
    this.#gathered = gathered;
    this.#batches = new CountedBatches(0, batchSize, gathered.done);
  }

  take(mayBegin: () => boolean): Promise<Batch | undefined> {
    const taken = this.#taken.then(() => this.#take(mayBegin));
    this.#taken = taken;
    return taken;
  }

  async #take(mayBegin: () => boolean): Promise<Batch | undefined> {
    let batch = await this.#batches.take(mayBegin);
    while (batch === undefined) {
      if (this.#batches.runs === runsOf(this.#plan) || !mayBegin()) return undefined;
      await this.#nextGeneration();
      batch = await this.#batches.take(mayBegin);
    }
    const cases = new Map<number, Case>();
    for (const position of batch.positions) {
      const mutated = this.#mutatedAt(position);
      if (mutated !== undefined) cases.set(position, mutated);
    }
    let ended: (() => void) | undefined;
    this.#ends.push(new Promise((resolve) => (ended = resolve)));
    const end = async (): Promise<void> => ended?.();
    return { positions: batch.positions, cases, end, giveBack: end };
  }

  async #nextGeneration(): Promise<void> {
    await Promise.all(this.#ends.splice(0));
    const { runs, size, done } = this.#batches;
    const length = Math.max(GENERATION_MIN, Math.floor(runs / GENERATION_ONE_IN));
    this.#batches = new CountedBatches(Math.min(runs + length, runsOf(this.#plan)), size, done);
    const { states, goals } = this.#gathered.tally.rareRuns();
    this.#parents = [states, goals].map((positions) => [...positions].sort((a, b) => a - b));
    // What a second run has shown never becomes rare again.
    const { cases } = this.#gathered;
    for (const position of cases.keys()) if (!states.has(position) && !goals.has(position)) cases.delete(position);
  }

  #mutatedAt(position: number): Case | undefined {
    const plan = this.#plan;
    const catalogue = this.#catalogue;
    const { scenario: id, seed } = runAt(plan, position);
    const random = randomOf(seed).fork(`guided ${id}`);
    if (!random.chance(plan.guided ?? 0, 100)) return undefined;
    const kinds = this.#parents
      .map((all) => all.filter((at) => (position - at) % plan.scenarios.length === 0))
      .filter((own) => own.length > 0);
    if (kinds.length === 0) return undefined;
    const at = random.pick(random.pick(kinds));
    const parent = this.#gathered.cases.get(at) ?? caseAt(plan, at, catalogue);
    const scenario = find('scenario', catalogue.scenarios, id);
    return mutateCase(parent, random, { scenario, faults: catalogue.faults, donor: caseAt(plan, position, catalogue) });
  }
}
