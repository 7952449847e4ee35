/**
 * A dependency is down while requests arrive, and stays down until they have given up. A single lost connection does not reach that code, since
 * many drivers retry by themselves. The requests may fail, but not with a status that blames the client. The process must survive, and must use the
 * dependency again when it is back. With a `bystander`, the trial asks whether other work finishes meanwhile.
 */
import { z } from 'zod';
import { unique } from '../../judge/paths.js';
import { isSuccess } from '../../judge/statuses.js';
import type { Observation, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { BASELINE_FIELDS, inTurn, type Sent, TRIAL_FIELDS } from '../../trial.js';
import { type KnownProblem, NO_BASELINES, withoutBaselines } from '../known-problem.js';
import { type FollowUp, levelOf, type PlannedTrial, type Planning, type TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { crashOf, EXIT, STOPPED } from './assess.js';
import { blamesClient, objectionToStatus, passesOnRejection } from './blame.js';
import {
  BYSTANDER,
  type BystanderTrial,
  bystanderTrials,
  type Bystanding,
  controlsOf,
  playBystander,
  problemOfBystander,
} from './bystander.js';
import { afterLongWait, dependenciesOf, fatalDependencies, goDown, WAITS_MS } from './outage.js';
import { type Exits, exitsIn, hasExited, hasFailed } from './play.js';
import { onEachUse, type Work, workOfHandlers } from './uses.js';

/** MongoDB's driver waits longest for a server: 30 s by default. */
const DOWN_MS_MAX = 35_000;
/** ioredis 6 gives up after about 75 s, and the client of a trial after two minutes. */
const STATUS_MS_MAX = 110_000;
/** ioredis keeps a command that it has sent before it noticed the outage, and fails only later ones. */
const NOTICE_MS = 100;
/** Of one dependency: the requests whose status is tried alone. */
const BLAMED_MAX = 3;

const DOWNTIME = z.strictObject({
  kind: z.literal('downtime'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  peer: z.string(),
  waitMs: z.number().min(0),
  /** Only the statuses while the dependency is down are judged, and not the recovery. */
  isOfStatus: z.literal(true).optional(),
  bystander: BYSTANDER.optional(),
});
type Downtime = z.infer<typeof DOWNTIME>;

interface Recovery extends Observation, Exits {
  /** Whether the last of the results is a failure without a message to the dependency. */
  readonly hasStopped: boolean;
  /** The responses while the dependency was down that blame the client. */
  readonly blaming?: readonly Result[];
  /** Whether a request has waited for the dependency to come back. */
  readonly hasWaited?: boolean;
}

const hasBystander = (trial: Downtime): trial is Downtime & BystanderTrial => trial.bystander !== undefined;

/** A request that fails after it has reached the dependency has met half-done work, which single drops judge. */
async function sendAgain(sent: Sent, peer: string, stage: TrialStage): Promise<{ result: Result; hasStopped: boolean }> {
  let isReached = false;
  onEachUse(stage.tap, (_name, _message, line) => void (isReached ||= line.peer === peer && line.isOpen));
  const first = await stage.retry(sent);
  // A client may notice a broken connection only when it uses it.
  const result = hasFailed(first) ? await stage.retry(sent) : first;
  await stage.service.settle();
  stage.tap.onStep = undefined;
  return { result, hasStopped: hasFailed(result) && !isReached };
}

async function play(trial: Downtime, stage: TrialStage): Promise<Recovery> {
  const { peer, sent, waitMs } = trial;
  await stage.open(trial);
  goDown(stage, peer, 'until the requests have given up');
  if (trial.isOfStatus === true) await sleep(NOTICE_MS);
  const started = sent.map((one) => stage.start(one));
  await until(() => started.every((one) => one.isDone()), trial.isOfStatus === true ? STATUS_MS_MAX : DOWN_MS_MAX);
  const whileDown = await Promise.all(started.filter((one) => one.isDone()).map(({ result }) => result));
  const blaming = whileDown.filter((result) => blamesClient(result) && !passesOnRejection(result, peer, stage.tap.calls()));
  stage.tap.refusing.clear();
  await sleep(waitMs);
  for (const one of started) one.disconnect();

  const results: Result[] = [];
  let hasStopped = false;
  for (const one of trial.isOfStatus === true ? [] : sent) {
    if (hasStopped || hasExited(stage)) break;
    const again = await sendAgain(one, peer, stage);
    results.push(again.result);
    hasStopped = again.hasStopped;
  }
  stage.isSpent = hasStopped || hasExited(stage);
  return {
    ...(await stage.outcomeOf(results, [])),
    state: [],
    hasStopped,
    blaming,
    hasWaited: whileDown.length < sent.length,
    ...exitsIn(stage),
  };
}

function downtimeOf(peer: string, profiles: readonly Profile[], isOfStatus?: true): PlannedTrial<Downtime> {
  const sent = profiles.map(({ name }) => ({ name }));
  return {
    trial: { kind: 'downtime', before: [], sent, instances: 1, peer, waitMs: WAITS_MS.usual, ...(isOfStatus && { isOfStatus }) },
    profiles,
  };
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Downtime>[]> {
  const all = await workOfHandlers(search);
  const fatal = await fatalDependencies(search, all);
  const connected = dependenciesOf(all).map(({ peer }) => peer);
  const peers = unique([...connected, ...all.flatMap(({ uses }) => uses.map(({ peer }) => peer))]).filter((peer) => !fatal.includes(peer));
  return peers.flatMap((peer) => {
    const users = all.filter(({ uses }) => uses.some((use) => use.peer === peer && !use.isBackground));
    // Only a connection that is kept can stay broken, and only a request that works twice can show that.
    const showsRecovery = ({ againStatus }: Work): boolean => connected.includes(peer) && !hasFailed({ status: againStatus });
    const ofRecovery = users.filter(showsRecovery).map(({ profile }) => profile);
    const ofStatus = users.filter((work) => !showsRecovery(work)).map(({ profile }) => profile);
    return [
      ...(ofRecovery.length === 0 ? [] : [downtimeOf(peer, ofRecovery)]),
      ...(ofStatus.length === 0 ? [] : [downtimeOf(peer, ofStatus, true)]),
      ...bystanderTrials(peer, all).map(({ trial, profiles }) => ({
        trial: { ...downtimeOf(peer, profiles).trial, bystander: trial.bystander },
        profiles,
      })),
    ];
  });
}

/** Requests that arrive together may reject each other, so each one that was blamed is tried alone. */
async function followUp(result: TrialResult<Downtime>, search: FollowUp): Promise<readonly TrialResult[]> {
  const { trial, profiles } = result.planned;
  if (hasBystander(trial) && levelOf(result) !== undefined) {
    // One copy makes a shorter report, if it is enough.
    const single = await search.assess({ ...result.planned, trial: { ...trial, bystander: { ...trial.bystander, copies: 1 } } });
    return [levelOf(single) === levelOf(result) ? single : result];
  }
  const results = [...(await afterLongWait(result, search))];
  const { blaming = [], hasWaited } = (result.observation as Recovery | undefined) ?? {};
  if (hasWaited === true && trial.isOfStatus !== true) return [...results, ...(await search.run(downtimeOf(trial.peer, profiles, true)))];
  const blamed = profiles.filter((profile) => isSuccess(profile.result) && blaming.some(({ name }) => name === profile.name));
  for (const profile of profiles.length === 1 ? [] : blamed.slice(0, BLAMED_MAX))
    results.push(...(await search.run(downtimeOf(trial.peer, [profile], true))));
  return results;
}

export const downtimeKind: TrialKind<Downtime> = {
  names: ['downtime'],
  option: 'drop',
  schema: DOWNTIME,
  isRace: false,
  participantsOf: ({ profiles }) => profiles.map(({ name }) => [name, 'with a lost connection']),
  rounds: [{ rank: 54, plan }],
  // Those that do not wait for a recovery may leave a circuit breaker open.
  needsOwnStart: (trial) => trial.waitMs > WAITS_MS.usual || trial.isOfStatus === true || hasBystander(trial),
  play: (trial, stage) => (hasBystander(trial) ? playBystander(trial, stage) : play(trial, stage)),

  baselines(trial) {
    if (hasBystander(trial)) return { usual: controlsOf(trial), others: [] };
    return trial.sent.length === 1 ? { usual: [inTurn(trial.sent)], others: [] } : NO_BASELINES;
  },

  assess(trial, outcome: Recovery & Bystanding, judge) {
    if (outcome.hasExited) return withoutBaselines(EXIT, outcome);
    if (hasBystander(trial)) return withoutBaselines(problemOfBystander(trial, outcome, judge.baselines), outcome);
    if (outcome.hasStopped) return withoutBaselines(STOPPED, outcome);
    const [blaming] = trial.sent.length === 1 ? (outcome.blaming ?? []) : [];
    return { objection: blaming && objectionToStatus(blaming, trial.peer, judge.outcomesOf(trial.sent)), excuses: [] };
  },

  followUp,

  diagnose({ trial, profiles }, { problem, outcome }) {
    const { kind, remedy, scope = 'service', subject = trial.peer } = problem as KnownProblem;
    const last = problem === STOPPED || problem === EXIT ? profiles[outcome.results.length - 1] : undefined;
    const culprit = (last ?? profiles[0]) as Profile;
    return { kind, remedy, culprit, scope, subject };
  },
  onCrash: ({ trial }, mayCrash) => ({ ...crashOf(mayCrash), subject: trial.peer }),

  describe({ trial: { peer, sent, bystander } }) {
    const names = sent.map(({ name }) => name);
    if (bystander === undefined) return `${peer} was down while the service got ${names.join(', ')}`;
    return `${peer} ${bystander.mode === 'silent' ? 'fell silent' : 'stayed down'} while the work of ${bystander.copies === 1 ? '' : `${bystander.copies} copies of `}${names[0]} needed it. Then ${names[1]} was sent`;
  },
};
