/** Where the trials of a shard stand in the undivided search. */
import type { Sent } from '../../../src/races/trial.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';

/** The round, and the place in it. Earlier numbers weigh more. */
export type Turn = readonly number[];

export function byTurn(a: Turn, b: Turn): number {
  const at = a.findIndex((number, nth) => number !== b[nth]);
  return at === -1 ? a.length - b.length : (a[at] ?? 0) - (b[at] ?? -1);
}

/** Each shard knows other leads, so the trials that repeat them must not move the rest. They come first, and their pairs alternate. */
export class Turns {
  /** By the first request of each lead, which its repetition shares. */
  readonly #ofLeads = new Map<Sent | undefined, Turn>();

  noteLeads(leads: readonly PlannedTrial[], turn: Turn): void {
    for (const { trial } of leads) if (!this.#ofLeads.has(trial.sent[0])) this.#ofLeads.set(trial.sent[0], turn);
  }

  of(round: number, plannedTrials: readonly PlannedTrial[]): ReadonlyMap<PlannedTrial, Turn> {
    const counts = new Map<string, number>();
    const turnOf = ({ trial: { sent } }: PlannedTrial): Turn => {
      const ofLead = this.#ofLeads.get(sent[0]);
      const group = ofLead === undefined ? '' : JSON.stringify(sent.map(({ name }) => name));
      const nth = counts.get(group) ?? 0;
      counts.set(group, nth + 1);
      return ofLead === undefined ? [round, 1, nth] : [round, 0, nth, ...ofLead];
    };
    return new Map(plannedTrials.map((planned) => [planned, turnOf(planned)]));
  }
}
