/** A dependency drops its connections while the service is idle, and refuses new ones for a moment, as when it restarts. Every request must then work as before. */
import { z } from 'zod';
import { NAMES } from '../../habits.js';
import { unique } from '../../judge/paths.js';
import { statusOf } from '../../judge/statuses.js';
import type { Observation, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep } from '../../service/waiting.js';
import { isRead } from '../../sources.js';
import { isToStore } from '../../stores/lookup.js';
import { BASELINE_FIELDS, type Sent, type Trial, TRIAL_FIELDS } from '../../trial.js';
import { NO_BASELINES, withoutBaselines } from '../known-problem.js';
import type { FollowUp, PlannedTrial, Planning, TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { crashOf, EXIT, STOPPED } from './assess.js';
import { type Exits, exitsIn, hasExited, hasFailed } from './play.js';
import { type Work, workOfHandlers } from './uses.js';

/** Most drivers connect again within the first. The second is tried if that was not enough. */
export const WAITS_MS = { usual: 5_000, long: 125_000 };

const OUTAGE = z.strictObject({
  kind: z.literal('outage'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  /** Undefined in the undisturbed run. */
  peer: z.string().optional(),
  waitMs: z.number().min(0),
  /** What the requests change. Without it, the trial only shows whether the processes survive. */
  sources: NAMES.optional(),
});
type Outage = z.infer<typeof OUTAGE>;

type Survived = Observation & Exits;

/** It stays down until `tap.refusing` is cleared. @param howLong ends the sentence of the trace */
export function goDown(stage: TrialStage, peer: string, howLong: string): void {
  const { tap } = stage;
  stage.emit({ type: 'races.disturb', text: `${peer} drops all connections, and refuses new ones ${howLong}` });
  tap.refusing.add(peer);
  for (const line of tap.lines) if (line.peer === peer) line.drop();
}

/** A service that has not recovered gets more time. */
export async function afterLongWait<T extends Trial & { waitMs: number }>(
  result: TrialResult<T>,
  search: FollowUp,
): Promise<readonly TrialResult[]> {
  const { planned, objection } = result;
  if (objection?.problem !== STOPPED) return [result];
  return [await search.assess({ ...planned, trial: { ...planned.trial, waitMs: WAITS_MS.long } })];
}

/** It lasts long enough for each poller to fail once. */
async function interrupt({ peer, waitMs }: Outage, stage: TrialStage): Promise<void> {
  const { tap } = stage;
  if (peer !== undefined) goDown(stage, peer, `for ${tap.habits.settleMs / 1_000} s`);
  await sleep(tap.habits.settleMs);
  tap.refusing.clear();
  await sleep(waitMs);
}

/** A client may notice a broken connection only when it uses it, so the first attempt may fail. */
async function send(sent: Sent, stage: TrialStage): Promise<Result> {
  const first = await stage.start(sent).result;
  const result = hasFailed(first) ? await stage.retry(sent) : first;
  await stage.service.settle();
  return result;
}

/** One outage precedes the requests, which do most work the first time. Another meets the connections that they have opened. */
async function play(trial: Outage, stage: TrialStage): Promise<Survived> {
  await stage.open(trial);
  const { sent, sources } = trial;
  const results: Result[] = [];
  for (const [at, one] of sent.entries()) {
    if (sources !== undefined && at % (sent.length / 2) === 0) await interrupt(trial, stage);
    if (!hasExited(stage)) results.push(await send(one, stage));
  }
  if (sources === undefined) await interrupt(trial, stage);

  stage.isSpent = trial.peer !== undefined && (results.some(hasFailed) || hasExited(stage));
  const outcome = await stage.outcomeOf(results, sources === undefined || hasExited(stage) ? [] : undefined);
  return { ...outcome, state: outcome.state.filter(([source]) => sources?.includes(source)), ...exitsIn(stage) };
}

/** A dependency that the service stays connected to, with the work that may need it. */
interface Dependency {
  readonly peer: string;
  readonly profiles: readonly Profile[];
}

export function dependenciesOf(all: readonly Work[]): readonly Dependency[] {
  const peers = unique(all.flatMap(({ uses, connected }) => [...uses.filter(isToStore).map(({ peer }) => peer), ...connected]));
  return peers.map((peer) => {
    // Background work may learn of its task through any connection.
    const users = all.filter(({ uses }) => uses.some((use) => use.peer === peer || use.isBackground));
    return { peer, profiles: (users.length > 0 ? users : all).map(({ profile }) => profile) };
  });
}

function probeOf({ peer, profiles }: Dependency): PlannedTrial<Outage> {
  const first = profiles.slice(0, 1);
  const sent = first.map(({ name }) => ({ name }));
  return { trial: { kind: 'outage', before: [], sent, instances: 1, peer, waitMs: WAITS_MS.usual }, profiles: first };
}

function comparisonOf(dependency: Dependency): PlannedTrial<Outage> {
  const twice = [...dependency.profiles, ...dependency.profiles];
  const sources = unique(twice.flatMap(({ changed }) => changed));
  return { trial: { ...probeOf(dependency).trial, sent: twice.map(({ name }) => ({ name })), sources }, profiles: twice };
}

/** The dependencies whose outage ends a process. Any other drop would do so too, and then equal a kill. */
export async function fatalDependencies(search: Planning, all: readonly Work[]): Promise<readonly string[]> {
  const fatal: string[] = [];
  for (const dependency of dependenciesOf(all)) {
    // As a baseline, it is played once for all who want to know.
    const survived = (await search.observe({ ...probeOf(dependency).trial, isBaseline: true })) as Survived | undefined;
    if (survived?.hasExited !== false) fatal.push(dependency.peer);
  }
  return fatal;
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Outage>[]> {
  const all = await workOfHandlers(search);
  const fatal = await fatalDependencies(search, all);
  return dependenciesOf(all).map((one) => (fatal.includes(one.peer) ? probeOf(one) : comparisonOf(one)));
}

export const outageKind: TrialKind<Outage> = {
  names: ['outage'],
  option: 'drop',
  schema: OUTAGE,
  isRace: false,
  participantsOf: ({ profiles }) => unique(profiles.map(({ name }) => name)).map((name) => [name, 'with a lost connection']),
  rounds: [{ rank: 52, plan }],
  needsOwnStart: ({ sources, waitMs }) => sources === undefined || waitMs > WAITS_MS.usual,
  play,
  baselines: ({ peer: _peer, ...trial }) =>
    trial.sources === undefined ? NO_BASELINES : { usual: [{ ...trial, isBaseline: true }], others: [] },
  labelOf: () => 'undisturbed',

  assess({ sources }, outcome: Survived, judge) {
    if (outcome.hasExited) return withoutBaselines(EXIT, { ...outcome, state: [] });
    if (sources === undefined) return { excuses: [] };
    const { results, state } = outcome;
    const isServed = (serial: Observation): boolean =>
      results.every((result, at) => !hasFailed(result) || statusOf(result) === statusOf(serial.results[at]));
    const match = judge.outcomesOf(results).some(isServed) ? judge.findMatch(results, state, { hasAttempts: true }) : undefined;
    return match ?? { objection: { problem: STOPPED, outcome, expected: judge.baselines }, excuses: [] };
  },

  followUp: afterLongWait,

  diagnose({ trial, profiles }, { problem, outcome }, sources) {
    const failed = profiles[outcome.results.findIndex(hasFailed)];
    const writer = profiles.find(({ changed }) => changed.some((source) => sources.includes(source) && !isRead(source)));
    const { kind, remedy } = problem === EXIT ? EXIT : STOPPED;
    return { kind, remedy, culprit: (failed ?? writer ?? profiles[0]) as Profile, scope: 'service', subject: trial.peer };
  },
  onCrash: ({ trial }, mayCrash) => ({ ...crashOf(mayCrash), subject: trial.peer }),
  describe: ({ trial }) => `The service was idle when ${trial.peer} dropped its connections and restarted`,
};
