/**
 * The batches of a storm that learns from its runs. It runs in generations. In each, a share of the runs branch from a moment at which an
 * earlier run showed something rare. A generation begins when the one before is complete, so the cases do not depend on the workers.
 */
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Micros } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import { randomOf } from '../../../src/sim/random.js';
import { find } from '../../cases/catalogue.js';
import { type Batch, type BatchSource, CountedBatches } from '../storm/batches.js';
import { caseOf, type Plan, runAt, runsOf } from '../storm/plan.js';
import { branchOf } from './branch.js';
import { Corpus } from './corpus.js';
import type { Signal } from './signal.js';

/** Workers wait for each other at the end of a generation, so later ones are longer: a twentieth of the runs so far. */
const GENERATION_MIN = 32;
/** Its signals are in memory until it ends. */
const GENERATION_MAX = 1_024;
const GENERATION_ONE_IN = 20;

export class GuidedBatches implements BatchSource {
  readonly #plan: Plan;
  readonly #catalogue: Catalogue;
  /** By scenario. */
  readonly #corpora = new Map<string, Corpus>();
  #batches: CountedBatches;
  /** Of the batches of this generation. */
  readonly #ends: Promise<void>[] = [];
  /** Of this generation, by position. */
  readonly #signals = new Map<number, Signal>();
  readonly #branchMicros = new Map<number, Micros>();
  #taken: Promise<unknown> = Promise.resolve();

  /** @param done positions to leave out. Signals are not stored, so a resumed storm learns from its new runs only. */
  constructor(plan: Plan, catalogue: Catalogue, done: ReadonlySet<number>, batchSize: number) {
    this.#plan = plan;
    this.#catalogue = catalogue;
    this.#batches = new CountedBatches(0, batchSize, done);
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
      const branch = this.#branchAt(position);
      if (branch !== undefined) cases.set(position, branch);
    }
    let ended: (() => void) | undefined;
    this.#ends.push(new Promise((resolve) => (ended = resolve)));
    const end: Batch['end'] = async (signals) => {
      for (const [position, signal] of signals ?? []) this.#signals.set(position, signal);
      ended?.();
    };
    return { positions: batch.positions, cases, end, giveBack: end };
  }

  async #nextGeneration(): Promise<void> {
    await Promise.all(this.#ends.splice(0));
    const { runs, size, done } = this.#batches;
    const length = Math.min(GENERATION_MAX, Math.max(GENERATION_MIN, Math.floor(runs / GENERATION_ONE_IN)));
    this.#batches = new CountedBatches(Math.min(runs + length, runsOf(this.#plan)), size, done, runs);
    for (const [position, signal] of [...this.#signals].sort(([a], [b]) => a - b)) {
      const corpus = this.#corpora.get(signal.case.scenario) ?? new Corpus();
      this.#corpora.set(signal.case.scenario, corpus);
      corpus.add(signal, this.#branchMicros.get(position));
    }
    this.#signals.clear();
    this.#branchMicros.clear();
  }

  /** Must be called in the order of the positions, because a pick makes the next ones of its feature less likely. */
  #branchAt(position: number): Case | undefined {
    const plan = this.#plan;
    const { scenarios, faults } = this.#catalogue;
    const { scenario: id, seed } = runAt(plan, position);
    const random = randomOf(seed).fork(`guided ${id}`);
    const prefix = random.chance(plan.guided ?? 0, 100) ? this.#corpora.get(id)?.pick(random) : undefined;
    if (prefix === undefined) return undefined;
    const other = runAt({ ...plan, from: random.int(2 ** 32) }, position).seed;
    const donors = [seed, other].map((donor) => caseOf(plan, { scenario: id, seed: donor }, this.#catalogue));
    const branch = branchOf(prefix, random, { scenario: find('scenario', scenarios, id), faults, donors });
    if (branch !== undefined) this.#branchMicros.set(position, prefix.atMicros);
    return branch;
  }
}
