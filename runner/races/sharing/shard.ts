/**
 * `--shard`: all trials of the same requests belong to one shard. An accepted finding may explain the trials of any shard, which must not fail
 * because of them. So each shard also *borrows* the trials of the requests that have an accepted finding.
 */
import { masked } from '../../../reports/credentials.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import type { Searched } from '../report-of.js';
import type { Reporting } from '../reporting.js';
import type { TrialSummary } from '../search/trial-runner.js';
import { behaviorOf, type Identity } from './identity.js';
import { type StoredShard, writeShard } from './shard-file.js';
import type { PlannedRound, SearchState, Share } from './share.js';
import { Sightings } from './sightings.js';
import { type Turn, Turns } from './turns.js';

export type ShardNumber = Pick<StoredShard, 'index' | 'of'>;

export class Shard implements Share {
  readonly observer = new Sightings();
  readonly fraction: number;
  readonly #number: ShardNumber;
  readonly #reporting: Reporting;
  readonly #turns = new Turns();
  #turnsOfRound: ReadonlyMap<PlannedTrial, Turn> = new Map();
  #identity: Identity;
  #requests: readonly string[] = [];

  constructor(number: ShardNumber, identity: Identity, reporting: Reporting) {
    this.fraction = 1 / number.of;
    this.#number = number;
    this.#identity = { ...identity, 'the number of shards': String(number.of) };
    this.#reporting = reporting;
  }

  select({ nth, plannedTrials, study }: PlannedRound): readonly PlannedTrial[] {
    this.#requests = study.profiles.map(({ name }) => name);
    this.#identity = { ...this.#identity, "the service's behavior": behaviorOf(study) };
    this.#turnsOfRound = this.#turns.of(nth, plannedTrials);

    const accepted = [...this.#reporting.accepted.keys()].map((id) => id.replace(/^[^/]*\/|#\d+$/g, ''));
    const hasAccepted = (name: string): boolean => accepted.includes(name) || accepted.includes(masked(name));
    const acceptsRule = study.survey.options.rules.some(hasAccepted);
    const isPlayed = (one: PlannedTrial): boolean =>
      !this.isBorrowed(one) || one.profiles.some(({ name }) => hasAccepted(name)) || (acceptsRule && one.trial.rule !== undefined);
    const foreign = plannedTrials.filter((one) => !isPlayed(one));
    for (const { route } of foreign.flatMap(({ profiles }) => profiles)) this.observer.foreignRoutes.add(route);
    return plannedTrials.filter(isPlayed);
  }

  isBorrowed({ profiles }: PlannedTrial): boolean {
    const places = new Set(profiles.map(({ name }) => this.#requests.indexOf(name)));
    const sum = [...places].reduce((total, place) => total + place, 0);
    return sum % this.#number.of !== this.#number.index - 1;
  }

  onResult(planned: PlannedTrial, { leads }: TrialSummary): void {
    this.observer.turn = this.#turnsOfRound.get(planned) ?? [];
    this.#turns.noteLeads(leads, this.observer.turn);
  }

  finish(state: SearchState): Promise<void> {
    return this.observer.confirmSpares(state, (spare) => this.#reporting.saveSpare(spare));
  }

  /** Writes the file for `report`. Returns the search as the shard's own report shows it. */
  async store(searched: Searched): Promise<Searched> {
    const reporting = this.#reporting;
    const writing = writeShard(reporting.out, {
      ...this.#number,
      identity: this.#identity,
      requests: this.#requests,
      accepted: Object.fromEntries(reporting.accepted),
      searched,
      sightings: this.observer.stored((found) => reporting.savedOf(found)),
    });
    await reporting.writes.attempt(writing);
    const { index, of } = this.#number;
    if (of === 1) return searched;
    const text = `This is only shard ${index}/${of}. Merge all with 'kelpie-dst report DIR...', and take the ids to accept from there.`;
    const caveats = [...searched.explored.caveats, { id: 'races/shard', text }];
    return { ...searched, isPartial: true, isShard: true, explored: { ...searched.explored, caveats } };
  }
}
