/**
 * A budget may end a search long before its later rounds. So once a part of it has passed, the most promising routes get a few trials of each
 * round that is still to come. The rounds decide in the end: a suspicion from here is confirmed only if the budget runs out before its round.
 */
import type { Result } from '../../../src/races/observation.js';
import { isWriter } from '../../../src/races/profile.js';
import { groupedBy } from '../../../src/races/judge/paths.js';
import { concurrentKind } from '../../../src/races/trials/concurrent/concurrent.js';
import { likelihoodOf } from '../../../src/races/trials/concurrent/likelihood.js';
import { PAIRS, ROUNDS } from '../../../src/races/trials/lookup.js';
import type { PlannedTrial, Planning, TrialResult } from '../../../src/races/trials/planned-trial.js';
import { keyOf, sharedIdOf } from '../findings.js';
import type { Lane } from '../running/lane.js';
import type { Confirming } from './confirming.js';
import { runAll, type Scopes } from './scopes.js';
import { TrialRunner, type TrialSummary } from './trial-runner.js';

/** The part of the budget after which nothing is added to the first trial of each kind. */
const SHARE_OF_BUDGET = 0.25;
/** Of one route in one round, after its first ones. */
const FURTHER_MAX = 4;

/** A route that may get samples. */
export interface Candidate {
  /** Of its request. */
  readonly name: string;
  /** Of that request alone. */
  readonly result: Result;
  /** With a whole study of the request. Undefined if it fails there. */
  scope(): Promise<Confirming | undefined>;
}

export interface SamplesOptions extends Pick<Planning, 'random' | 'triples'> {
  readonly spent: () => number;
  /** The ids of accepted findings. */
  readonly accepted: readonly string[];
  readonly onTrial: (summary: TrialSummary) => void;
}

interface Sample {
  /** Its place in `ROUNDS`. */
  readonly round: number;
  readonly planned: PlannedTrial;
}

/** An interruption does harm between two effects that last. */
const effectsOf = ({ result }: Candidate): number => result.messages.filter(({ commits }) => commits).length;

const byPromise = (a: Candidate, b: Candidate): number => effectsOf(b) - effectsOf(a) || likelihoodOf(b) - likelihoodOf(a);

/** Races have had their turn, so their further rounds come last. */
const isOfRaces = (round: number): number => Number(concurrentKind.rounds.some(({ plan }) => plan === ROUNDS[round]?.plan));

export class Samples {
  hasBegun = false;
  readonly #lane: Lane;
  readonly #scopes: Scopes;
  readonly #options: SamplesOptions;
  readonly #played = new Map<string, { readonly scope: Confirming; readonly summary: TrialSummary }>();
  #waiting: { readonly round: number; readonly suspicion: TrialResult }[] = [];

  constructor(lane: Lane, scopes: Scopes, options: SamplesOptions) {
    this.#lane = lane;
    this.#scopes = scopes;
    this.#options = options;
  }

  get suspicions(): readonly TrialResult[] {
    return this.#waiting.map(({ suspicion }) => suspicion);
  }

  /** @param rounds places in `ROUNDS` */
  async take(candidates: readonly Candidate[], rounds: readonly number[]): Promise<void> {
    this.hasBegun = true;
    const { spent } = this.#options;
    const end = spent() + SHARE_OF_BUDGET;
    const untried = new Set(rounds);
    const further: Sample[] = [];
    for (const [nth, candidate] of candidates.toSorted(byPromise).entries()) {
      if (nth > 0 && spent() >= end) return;
      const scope = await candidate.scope();
      if (scope === undefined) continue;
      for (const round of rounds.toSorted((a, b) => isOfRaces(a) - isOfRaces(b))) {
        // The second route has the kinds that do not apply to the first, such as those of a service that it calls.
        if (nth > 0 && !untried.has(round) && spent() >= end) continue;
        const kinds = [...groupedBy(await this.#plan(round, scope, candidate.name), ({ trial }) => trial.kind).values()];
        if (kinds.length > 0) untried.delete(round);
        for (const [planned] of kinds) await this.#play({ round, planned });
        further.push(...kinds.flatMap((some) => some.slice(1, 1 + FURTHER_MAX)).map((planned) => ({ round, planned })));
      }
      for (const sample of nth === 0 && candidates.length > 1 ? [] : further.splice(0)) if (spent() < end) await this.#play(sample);
    }
  }

  /** Whether `onTrial` has got the trial. */
  has(planned: PlannedTrial): boolean {
    return this.#played.size > 0 && this.#played.has(keyOf(planned));
  }

  /** Undefined unless the trial was played with the same study. */
  summaryOf(planned: PlannedTrial): TrialSummary | undefined {
    const known = this.#played.size === 0 ? undefined : this.#played.get(keyOf(planned));
    return known?.scope === this.#scopes.of(planned) ? known.summary : undefined;
  }

  /** Call it when a round has been played in full. */
  end(round: number): void {
    this.#waiting = this.#waiting.filter((one) => one.round !== round);
  }

  async confirm(): Promise<void> {
    for (const next of [...this.#waiting]) {
      const scope = this.#scopes.of(next.suspicion.planned);
      const shared = sharedIdOf(next.suspicion, scope.knowledge.comparer);
      // It may be accepted under the name of the route at which its round finds it.
      if (shared !== undefined && this.#options.accepted.some((id) => id.startsWith(shared))) continue;
      await scope.consider(next.suspicion);
      this.#waiting = this.#waiting.filter((one) => one !== next);
    }
  }

  async #plan(round: number, { study, knowledge }: Confirming, name: string): Promise<readonly PlannedTrial[]> {
    const { random, triples } = this.#options;
    const runner = new TrialRunner(this.#lane, knowledge);
    const planning: Planning = {
      ...study,
      profiles: study.profiles.filter((one) => round === PAIRS || one.name === name || !isWriter(one)),
      leads: [],
      random,
      triples,
      observe: async (trial) => (await runner.play({ trial })).observation,
      count: () => undefined,
      notTried: () => undefined,
    };
    const planned = await this.#lane.checked(async () => (await ROUNDS[round]?.plan(planning)) ?? []);
    return round === PAIRS ? planned.filter(({ profiles }) => profiles.some((one) => one.name === name)) : planned;
  }

  async #play({ round, planned }: Sample): Promise<void> {
    if (this.has(planned)) return;
    const [summary] = (await runAll(this.#lane, this.#scopes.knowledge(), [planned])) as [TrialSummary];
    this.#played.set(keyOf(planned), { scope: this.#scopes.of(planned), summary });
    this.#options.onTrial(summary);
    // Serial runs must meet a rule before any other trial does, or that would be blamed.
    const isDue = ({ planned: { trial } }: TrialResult): boolean => trial.rule === undefined || round === 0;
    this.#waiting.push(...summary.suspicions.filter(isDue).map((suspicion) => ({ round, suspicion })));
  }
}
