/**
 * Chooses the runs of a storm that TLC checks against the specs through which it has not followed them all: for each, the passing runs with the most steps of it. The choice depends neither on the
 * order of the results nor on the workers.
 */
import type { SeedResult } from '../../campaigns/storm/seed-result.js';

/** Pairs of a run and a spec, each of which starts TLC. Every spec gets at least one. */
const CHECKS = 16;
/** More steps would need a second start of TLC. Longer runs are chosen last, the shortest first. */
const STEPS_MAX = 1_000;

export type Candidate = Pick<SeedResult, 'position' | 'scenario' | 'seed' | 'events' | 'traceHash'>;

interface Ranked {
  readonly candidate: Candidate;
  readonly hadFault: boolean;
  readonly steps: number;
}

const worthOf = ({ steps }: Ranked): number => (steps <= STEPS_MAX ? steps : -steps);

const better = (a: Ranked, b: Ranked): number =>
  Number(b.hadFault) - Number(a.hadFault) || worthOf(b) - worthOf(a) || a.candidate.position - b.candidate.position;

export class CrossCheckSample {
  readonly #best = new Map<string, readonly Ranked[]>();

  add({ position, scenario, seed, events, traceHash, verdict, fired, specSteps = {}, followed = {}, case: guided }: SeedResult): void {
    // No seed repeats a guided run.
    if (verdict !== 'pass' || guided !== undefined) return;
    const candidate = { position, scenario, seed, events, traceHash };
    for (const [module, steps] of Object.entries(specSteps)) {
      if (Object.hasOwn(followed, module)) continue;
      const all = [...(this.#best.get(module) ?? []), { candidate, hadFault: fired.length > 0, steps }];
      this.#best.set(module, all.sort(better).slice(0, CHECKS));
    }
  }

  /** In the order of the storm. */
  chosen(): readonly { readonly candidate: Candidate; readonly modules: readonly string[] }[] {
    const runsPerSpec = Math.max(1, Math.floor(CHECKS / this.#best.size));
    const runs = new Map<Candidate, string[]>();
    for (const module of [...this.#best.keys()].sort()) {
      for (const { candidate } of this.#best.get(module)?.slice(0, runsPerSpec) ?? [])
        runs.set(candidate, [...(runs.get(candidate) ?? []), module]);
    }
    return [...runs].map(([candidate, modules]) => ({ candidate, modules })).sort((a, b) => a.candidate.position - b.candidate.position);
  }
}
