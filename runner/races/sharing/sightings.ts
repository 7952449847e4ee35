/**
 * Notes every wrong trial of a shard, so that `report` can group those of all shards as an undivided search would. There, another shard's finding
 * may explain one of this shard, but not all that this one has explained. Such trials get a *spare* finding, with a case of its own.
 */
import { canonical } from '../../../src/core/trace.js';
import type { Trial } from '../../../src/races/trial.js';
import type { TrialResult } from '../../../src/races/trials/planned-trial.js';
import { Findings, type FindingsObserver, type Found, keyOf, type Likeness, rankOfWarning } from '../findings.js';
import type { Saved } from '../report-of.js';
import { Confirming } from '../search/confirming.js';
import { digestOfData } from './identity.js';
import type { Sighting } from './shard-file.js';
import type { SearchState } from './share.js';
import type { Turn } from './turns.js';

interface Noted extends Omit<Sighting, 'cause' | 'confirmed'> {
  cause: Likeness;
  found?: Found;
  /** Only if it may need a spare finding. */
  suspicion?: TrialResult;
}

const likenessOf = ({
  kind,
  group = kind,
  scope,
  level,
  isAssumed,
  isRaised,
  sources,
  isRace,
  routes,
  otherRoute,
  site,
  rule,
}: Likeness): Likeness => ({
  kind,
  group,
  scope,
  level,
  ...(isAssumed && { isAssumed }),
  ...(isRaised && { isRaised }),
  sources,
  isRace,
  routes,
  ...(otherRoute !== undefined && { otherRoute }),
  ...(site && { site }),
  ...(rule !== undefined && { rule }),
});

/** Whether everything that explains the earlier one explains the later one too. */
function covers({ routes, ...earlier }: Likeness, { routes: laterRoutes, ...later }: Likeness): boolean {
  return canonical(earlier) === canonical(later) && routes.every((route) => laterRoutes.includes(route));
}

async function confirmedAlone(suspicion: TrialResult, { lane, scopes }: SearchState): Promise<Found | undefined> {
  const { study, knowledge } = scopes.of(suspicion.planned);
  const findings = new Findings();
  const confirming = new Confirming(lane, study, findings, () => Promise.resolve());
  confirming.knowledge = knowledge;
  await confirming.confirm(suspicion);
  for (const warning of findings.warnings()) await confirming.confirm(warning);
  return findings.all[0];
}

export class Sightings implements FindingsObserver {
  /** Of the trial whose suspicions are being considered. Empty before the first round. */
  turn: Turn = [];
  /** Those of which other shards have played trials so far. */
  readonly foreignRoutes = new Set<string>();
  readonly #noted: Noted[] = [];
  readonly #turnsOfWarnings = new WeakMap<Trial, Turn>();
  /** Findings that no other shard can explain. */
  readonly #certain = new Set<Found>();

  onDeferred(warning: TrialResult): void {
    const { trial } = warning.planned;
    if (!this.#turnsOfWarnings.has(trial)) this.#turnsOfWarnings.set(trial, [1 + rankOfWarning(warning), ...this.turn]);
  }

  onExplained(suspicion: TrialResult, cause: Likeness, by: Found): void {
    const noted = this.#note(suspicion, cause);
    if (!this.#certain.has(by)) noted.suspicion = suspicion;
  }

  onAdded(suspicion: TrialResult, found: Found): void {
    this.#note(suspicion, found.cause).found = found;
    const { routes, otherRoute = [] } = found.cause;
    if (![routes, otherRoute].flat().some((route) => this.foreignRoutes.has(route))) this.#certain.add(found);
  }

  async confirmSpares(state: SearchState, save: (spare: Found) => Promise<void>): Promise<void> {
    const confirmed: Likeness[] = [];
    for (const noted of this.#noted) {
      const isCovered = confirmed.some((earlier) => covers(earlier, noted.cause));
      const spare = noted.suspicion === undefined || isCovered ? undefined : await confirmedAlone(noted.suspicion, state);
      if (spare !== undefined) {
        await save(spare);
        noted.found = spare;
        noted.cause = likenessOf(spare.cause);
      }
      if (noted.found !== undefined) confirmed.push(noted.cause);
    }
  }

  stored(savedOf: (found: Found) => Saved): readonly Sighting[] {
    return this.#noted.map(({ found, suspicion: _suspicion, ...sighting }) => ({ ...sighting, confirmed: found && savedOf(found) }));
  }

  #note({ planned }: TrialResult, cause: Likeness): Noted {
    // Warnings follow all errors.
    const turn = this.#turnsOfWarnings.get(planned.trial) ?? [0, ...this.turn];
    const [, round = 0] = turn;
    const requests = planned.trial.sent.map(({ name }) => name);
    const noted = { turn, round, trial: digestOfData(keyOf(planned)), requests, cause: likenessOf(cause) };
    this.#noted.push(noted);
    return noted;
  }
}
