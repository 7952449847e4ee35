/**
 * A dependency is down while requests arrive, and stays down until they have given up. A single lost connection does not reach that code, since
 * many drivers retry by themselves. The requests may fail. The process must survive, and must use the dependency again when it is back.
 */
import { z } from 'zod';
import type { Observation, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { type Sent, TRIAL_FIELDS } from '../../trial.js';
import { NO_BASELINES, withoutBaselines } from '../known-problem.js';
import type { PlannedTrial, Planning } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { EXIT, STOPPED } from './assess.js';
import { afterLongWait, dependenciesOf, fatalDependencies, goDown, WAITS_MS } from './outage.js';
import { type Exits, exitsIn, hasExited, hasFailed } from './play.js';
import { onEachUse, workOfHandlers } from './uses.js';

/** MongoDB's driver waits longest for a server: 30 s by default. */
const DOWN_MS_MAX = 35_000;

const DOWNTIME = z.strictObject({ kind: z.literal('downtime'), ...TRIAL_FIELDS, peer: z.string(), waitMs: z.number().min(0) });
type Downtime = z.infer<typeof DOWNTIME>;

interface Recovery extends Observation, Exits {
  /** Whether the last of the results is a failure without a message to the dependency. */
  readonly hasStopped: boolean;
}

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
  const started = sent.map((one) => stage.start(one));
  await until(() => started.every((one) => one.isDone()), DOWN_MS_MAX);
  stage.tap.refusing.clear();
  await sleep(waitMs);
  for (const one of started) one.disconnect();

  const results: Result[] = [];
  let hasStopped = false;
  for (const one of sent) {
    if (hasStopped || hasExited(stage)) break;
    const again = await sendAgain(one, peer, stage);
    results.push(again.result);
    hasStopped = again.hasStopped;
  }
  stage.isSpent = hasStopped || hasExited(stage);
  return { ...(await stage.outcomeOf(results, [])), state: [], hasStopped, ...exitsIn(stage) };
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Downtime>[]> {
  const all = await workOfHandlers(search);
  const fatal = await fatalDependencies(search, all);
  const repeatable = all.filter(({ againStatus }) => !hasFailed({ status: againStatus }));
  return dependenciesOf(all).flatMap(({ peer }) => {
    const users = repeatable.filter(({ uses }) => uses.some((use) => use.peer === peer && !use.isBackground));
    const profiles = users.map(({ profile }) => profile);
    if (fatal.includes(peer) || profiles.length === 0) return [];
    const sent = profiles.map(({ name }) => ({ name }));
    return [{ trial: { kind: 'downtime', before: [], sent, instances: 1, peer, waitMs: WAITS_MS.usual }, profiles }];
  });
}

export const downtimeKind: TrialKind<Downtime> = {
  names: ['downtime'],
  option: 'drop',
  schema: DOWNTIME,
  isRace: false,
  participantsOf: ({ profiles }) => profiles.map(({ name }) => [name, 'with a lost connection']),
  rounds: [{ rank: 54, plan }],
  needsOwnStart: ({ waitMs }) => waitMs > WAITS_MS.usual,
  play,
  baselines: () => NO_BASELINES,

  assess(_trial, outcome: Recovery) {
    if (outcome.hasExited) return withoutBaselines(EXIT, outcome);
    return withoutBaselines(outcome.hasStopped ? STOPPED : undefined, outcome);
  },

  followUp: afterLongWait,

  diagnose({ trial, profiles }, { problem, outcome }) {
    const { kind, remedy } = problem === EXIT ? EXIT : STOPPED;
    const culprit = (profiles[outcome.results.length - 1] ?? profiles[0]) as Profile;
    return { kind, remedy, culprit, scope: 'service', subject: trial.peer };
  },
  onCrash: ({ trial }) => ({ ...EXIT, subject: trial.peer }),
  describe: ({ trial: { peer, sent } }) => `${peer} was down while the service got ${sent.map(({ name }) => name).join(', ')}`,
};
