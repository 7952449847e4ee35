/** Pairs of requests that begin on different data. One of them must also succeed on the data of the other, where it is a *guest*. */
import { conflict } from '../../../src/races/access.js';
import { isSuccess } from '../../../src/races/judge/statuses.js';
import type { RequestFacts, Result } from '../../../src/races/observation.js';
import type { Profile } from '../../../src/races/profile.js';
import { serialOf } from '../../../src/races/trial.js';
import { interleavings } from '../../../src/races/trials/concurrent/pairs.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import type { Lane } from '../running/lane.js';
import { basicsOf, type Surveyed } from '../study/basics.js';
import { study, type Study } from '../study/study.js';
import { type Alone, Studying } from '../study/studying.js';
import type { Scopes } from './scopes.js';

type Pair = readonly [Profile, Profile];

const keyOf = (pair: Pair): string => JSON.stringify(pair.map(({ name }) => name).sort());

const pairsOf = (some: readonly Profile[], others: readonly Profile[]): readonly Pair[] =>
  some.flatMap((one) => others.map((other): Pair => [one, other])).filter(([a, b]) => a.name !== b.name && conflict(a, b));

/** A request may report success although its item is not there. */
function works({ isQuery }: Profile, result: Result | undefined): boolean {
  if (result === undefined || !isSuccess(result)) return false;
  return isQuery || result.messages.some(({ isWrite, changesNothing }) => isWrite && changesNothing !== true);
}

export interface Studied {
  readonly surveyed: Surveyed;
  /** One for each group. */
  readonly studies: readonly Study[];
  /** The requests of all groups. */
  readonly all: readonly Alone[];
}

export class Visits {
  readonly #lane: Lane;
  readonly #scopes: Scopes;
  readonly #studied: Studied;
  /** The pairs that conflict and have not met. */
  readonly #open: Set<string>;

  constructor(lane: Lane, scopes: Scopes, studied: Studied) {
    this.#lane = lane;
    this.#scopes = scopes;
    this.#studied = studied;
    this.#open = new Set(studied.studies.flatMap((host) => pairsOf(host.profiles, this.#othersThan(host)).map(keyOf)));
  }

  /** Call it after the last visit. */
  get notTried(): readonly string[] {
    const { size } = this.#open;
    return size === 0 ? [] : [`${size} of the pairs of requests with different data, since neither succeeds on the data of the other`];
  }

  /** The races of the requests of one group with their guests. */
  async plan(host: Study): Promise<{ readonly pairs: number; readonly plannedTrials: readonly PlannedTrial[] }> {
    const isOpen = (pair: Pair): boolean => this.#open.has(keyOf(pair));
    const invited = this.#othersThan(host).filter((guest) => pairsOf(host.profiles, [guest]).some(isOpen));
    const together = await this.#lane.checked(() => this.#studyWith(host, invited));
    const profiles = together === undefined ? [] : this.#scopes.open(together).study.profiles;
    const own = profiles.filter(({ name }) => host.profiles.some((one) => one.name === name));
    const guests = profiles.filter((one) => !own.includes(one));
    const pairs = pairsOf(own, guests).filter(isOpen);
    for (const pair of pairs) this.#open.delete(keyOf(pair));
    return { pairs: pairs.length, plannedTrials: pairs.flatMap(([a, b]) => interleavings(a, b)) };
  }

  #othersThan(host: Study): readonly Profile[] {
    return this.#studied.studies.filter((one) => one !== host).flatMap(({ profiles }) => profiles);
  }

  /** Undefined if none of them succeeds there. */
  async #studyWith(host: Study, invited: readonly Profile[]): Promise<Study | undefined> {
    const { surveyed, all } = this.#studied;
    const studying = new Studying(this.#lane, { ...host.habits, reads: [] });
    const runs = await Promise.all(invited.map(({ name }) => studying.run(serialOf([name]))));
    const guests = invited.filter((guest, at) => works(guest, runs[at]?.observation?.results[0]));
    if (guests.length === 0) return undefined;

    const { data, after } = host.habits;
    const names = [...host.profiles, ...guests].map(({ name }) => name);
    // One that fails after all is left out, as an imported request is.
    const requests = surveyed.idle.survey.requests
      .filter(({ name }) => names.includes(name))
      .map((request): RequestFacts => ({ ...request, isImported: true, earlier: undefined }));
    const basics = await basicsOf(this.#lane, surveyed, { requests, data, after });
    return study(this.#lane, { ...basics, elsewhere: all });
  }
}
