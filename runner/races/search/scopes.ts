/**
 * Requests that begin on other data have a study of their own, and so has each route in the first turn. A *scope* is one study with what the
 * search has learned since. Each trial is played and confirmed in the scope of its profiles.
 */
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import type { Findings, Found } from '../findings.js';
import type { Lane } from '../running/lane.js';
import type { Study } from '../study/study.js';
import { Confirming } from './confirming.js';
import { type Knowledge, TrialRunner, type TrialSummary } from './trial-runner.js';

export type KnowledgeOf = (planned: PlannedTrial) => Knowledge;

const numberOf = ({ profiles }: PlannedTrial): number => profiles[0]?.scope ?? 0;

export function chunksOf<T>(items: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, nth) => items.slice(nth * size, (nth + 1) * size));
}

export function runAll(lane: Lane, knowledgeOf: KnowledgeOf, batch: readonly PlannedTrial[]): Promise<readonly TrialSummary[]> {
  return lane.checked(() => Promise.all(batch.map((planned) => new TrialRunner(lane, knowledgeOf(planned)).run(planned))));
}

export class Scopes {
  readonly #all: Confirming[] = [];
  readonly #lane: Lane;
  readonly #findings: Findings;
  readonly #onFinding: (found: Found) => Promise<void>;

  constructor(lane: Lane, findings: Findings, onFinding: (found: Found) => Promise<void>) {
    this.#lane = lane;
    this.#findings = findings;
    this.#onFinding = onFinding;
  }

  /** Plan trials from the `study` of the result. */
  open(study: Study): Confirming {
    const profiles = study.profiles.map((profile) => ({ ...profile, scope: this.#all.length }));
    const scope = new Confirming(this.#lane, { ...study, profiles }, this.#findings, this.#onFinding);
    this.#all.push(scope);
    return scope;
  }

  of(planned: PlannedTrial): Confirming {
    return this.#all[numberOf(planned)] as Confirming;
  }

  /** It stays as it is now. */
  knowledge(): KnowledgeOf {
    const all = this.#all.map(({ knowledge }) => knowledge);
    return (planned) => all[numberOf(planned)] as Knowledge;
  }

  async confirmWarnings(): Promise<void> {
    for (let warnings = this.#findings.warnings(); warnings.length > 0; warnings = this.#findings.warnings()) {
      for (const warning of warnings) await this.of(warning.planned).confirm(warning);
    }
  }
}
