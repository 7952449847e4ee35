/**
 * Orders the pairs of faults, of which there are far more than a sweep can try. They are grouped by the step of the second fault, and the
 * groups take turns. Steps of recovery come first and get more turns, most of all for a crash after a crash.
 */
import type { StepFault } from '../../../faults/step-actions.js';
import type { Random } from '../../../src/core/ports.js';
import type { StepAddress } from '../../../src/core/steps.js';
import type { SeenStep, SweepReport } from './crash-points.js';
import { AT_ONCE_MICROS, caseOf, type Placement } from './single-faults.js';

const TURNS = { crashInRecovery: 6, recovery: 2, other: 1 } as const;

interface Group {
  readonly turns: number;
  readonly host: string;
  readonly step: string;
  readonly faults: readonly StepFault[];
  /** The first faults after which the step occurs, and its occurrence after each. */
  readonly firsts: Placement[];
  readonly occurrences: number[];
}

const keyOf = ({ host, step }: Pick<StepAddress, 'host' | 'step'>): string => JSON.stringify([host, step]);
const isQuickCrash = ({ action, durationMicros }: StepFault): boolean =>
  (action === 'kill' || action === 'power-loss') && durationMicros === AT_ONCE_MICROS;

export class Pairs {
  readonly #usual: ReadonlySet<string>;
  readonly #faults: readonly StepFault[];
  readonly #crashes: readonly StepFault[];
  readonly #others: readonly StepFault[];
  readonly #groups = new Map<string, Group>();
  readonly #recoverySteps = new Set<string>();
  readonly #recoveryStepsTried = new Set<string>();
  #total = 0;
  #tried = 0;

  /** @param usual the steps of the run without faults. */
  constructor(usual: readonly SeenStep[], faults: readonly StepFault[]) {
    this.#usual = new Set(usual.map(keyOf));
    this.#faults = faults;
    this.#crashes = faults.filter(isQuickCrash);
    this.#others = faults.filter((fault) => !isQuickCrash(fault));
  }

  /** Adds the pairs that begin with this fault. */
  add(first: Placement, later: readonly SeenStep[]): void {
    for (const seen of later) {
      const key = keyOf(seen);
      const isNew = !this.#usual.has(key);
      if (isNew) this.#recoverySteps.add(key);
      if (!isNew && !seen.isStartup) this.#addTo('other', first, seen, this.#faults);
      else if (!isQuickCrash(first.fault)) this.#addTo('recovery', first, seen, this.#faults);
      else {
        this.#addTo('crashInRecovery', first, seen, this.#crashes);
        this.#addTo('recovery', first, seen, this.#others);
      }
    }
  }

  #addTo(
    kind: keyof typeof TURNS,
    first: Placement,
    { host, step, occurrences: [occurrence] }: SeenStep,
    faults: readonly StepFault[],
  ): void {
    if (occurrence === undefined || faults.length === 0) return;
    const key = JSON.stringify([kind, faults.length, host, step]);
    const group = this.#groups.get(key) ?? { turns: TURNS[kind], host, step, faults, firsts: [], occurrences: [] };
    this.#groups.set(key, group);
    group.firsts.push(first);
    group.occurrences.push(occurrence);
    this.#total += faults.length;
  }

  /** Every pair once. */
  *inOrder(random: Random): Generator<Placement, void> {
    let groups = random
      .shuffle([...this.#groups])
      .map(([key, group]) => ({ turns: group.turns, pairs: pairsOf(group, random.fork(key)) }))
      .sort((a, b) => b.turns - a.turns);
    for (let round = 0; groups.length > 0; round++) {
      const left = [];
      for (const group of groups) {
        const next = round % TURNS.crashInRecovery < group.turns ? group.pairs.next() : undefined;
        if (next?.done === true) continue;
        left.push(group);
        if (next !== undefined) yield next.value;
      }
      groups = left;
    }
  }

  markTried({ point }: Placement): void {
    this.#tried++;
    if (this.#recoverySteps.has(keyOf(point))) this.#recoveryStepsTried.add(keyOf(point));
  }

  figures(): SweepReport['pairs'] {
    return {
      tried: this.#tried,
      total: this.#total,
      recoverySteps: this.#recoverySteps.size,
      recoveryStepsTried: this.#recoveryStepsTried.size,
    };
  }
}

/** Both faults change from each pair to the next. */
function* pairsOf({ host, step, faults, firsts, occurrences }: Group, random: Random): Generator<Placement, void> {
  const order = random.shuffle([...firsts.keys()]);
  const seconds = random.shuffle(faults);
  for (const pass of seconds.keys()) {
    for (const [nth, index] of order.entries()) {
      // `index` is one of both lists, and a remainder of the length is an index.
      const point = { host, step, occurrence: occurrences[index] as number };
      yield { run: caseOf(firsts[index] as Placement), point, fault: seconds[(pass + nth) % seconds.length] as StepFault };
    }
  }
}
