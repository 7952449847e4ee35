/**
 * Code that creates a thing on its first use, such as a user's record or cart, has done so in the setup. A request that skips that step is
 * therefore also raced on the data from before it.
 */
import { conflict } from '../../access.js';
import { Comparer } from '../../judge/comparer.js';
import { groupedBy } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import type { Message } from '../../observation.js';
import { effectsBetween, type Profile } from '../../profile.js';
import { setupPoint } from '../../setup-points.js';
import { inTurn } from '../../trial.js';
import { oneOfEachHandler } from '../known-problem.js';
import { hasEffect, withResult } from '../participants/work.js';
import type { Planning } from '../planned-trial.js';
import { holds, type Race, raceOf } from './pairs.js';

/** Each costs a start with the whole setup. */
const POINTS_MAX = 2;
/** Of one point. */
const REQUESTS_MAX = 2;
const HOLDS_MAX = 3;

const sends = ({ result }: Profile, { signature }: Message): boolean => result.messages.some((one) => one.signature === signature);

/** The write with which a request of the setup has created what it was looking for, if this request looks in the same way and skips it. */
function skippedIn(steps: readonly Message[], profile: Profile): Message | undefined {
  const at = steps.findIndex((step) => hasEffect(step) && !sends(profile, step));
  const write = steps[at];
  if (write === undefined || write.verb === 'update' || write.verb === 'delete') return undefined;
  const lookups = steps.slice(0, at).filter((step) => step.reads.size > 0 && !hasEffect(step));
  return lookups.some((lookup) => conflict(lookup, write)) && lookups.every((lookup) => sends(profile, lookup)) ? write : undefined;
}

interface FirstUse {
  readonly profile: Profile;
  readonly point: string;
  readonly write: Message;
}

function firstUseOf(profile: Profile, { survey, habits }: Planning): readonly FirstUse[] {
  // The setup was watched before the background work was known.
  const isOfRequest = (step: Message): boolean => !habits.background.includes(step.signature) || sends(profile, step);
  const all = survey.setupSteps.flatMap((steps, at) => {
    const write = skippedIn(steps.filter(isOfRequest), profile);
    return write === undefined ? [] : [{ profile, write, point: setupPoint(at + 1) }];
  });
  return all.slice(0, 1);
}

async function racesOf({ profile, point, write }: FirstUse, search: Planning): Promise<readonly Race[]> {
  const before = [point];
  const { results: [result] = [], state = [] } = (await search.observe(inTurn([{ name: profile.name }], before))) ?? {};
  // Its credentials or its subject may come from later in the setup.
  if (result === undefined || !isAccepted(result) || !sends({ ...profile, result }, write)) return [];

  const base = (await search.observe(inTurn([], before)))?.state ?? [];
  const first = withResult(profile, result, effectsBetween(base, state, new Comparer(search.rules)));
  search.count('pairs', 1);
  return [...holds(first, first).slice(0, HOLDS_MAX), []].map((timings) => raceOf([first, first], timings, before));
}

export async function onFirstUse(search: Planning): Promise<readonly Race[]> {
  // Such data does not come from the setup.
  if ((search.habits.data ?? search.habits.after) !== undefined) return [];
  const all = oneOfEachHandler(search.profiles).flatMap((profile) => firstUseOf(profile, search));
  const byPoint = [...groupedBy(all, ({ point }) => point).values()].slice(0, POINTS_MAX);
  const races: Race[] = [];
  for (const use of byPoint.flatMap((same) => same.slice(0, REQUESTS_MAX))) races.push(...(await racesOf(use, search)));
  return races;
}
