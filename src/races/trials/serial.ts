/** Requests in turn. Such runs are the baselines of all kinds. Only a request that must take effect once is assessed, when it is sent twice. */
import type { Fact } from '../facts.js';
import { statusOf } from '../judge/statuses.js';
import { type Observation, type Result, sentAfterResponse } from '../observation.js';
import type { Profile } from '../profile.js';
import type { TrialStage } from '../service/stage.js';
import { sleep } from '../service/waiting.js';
import { isRead } from '../sources.js';
import { inTurn, type Serial, SERIAL, serialOf } from '../trial.js';
import type { PlannedTrial, Planning, Problem } from './planned-trial.js';
import { remedyFor } from './remedies.js';
import type { TrialKind } from './trial-kind.js';

const WARM_WAIT_MS_MAX = 60_000;
const REPEATED: Problem = { level: 'error', id: 'repeated', says: 'had its effect twice', label: 'retried' };
const WITH_KEY = {
  kind: 'repeated despite its idempotency key',
  remedy: 'Store the key under a unique index in the same transaction as the work, and respond with the stored result.',
} as const;
const WITHOUT_KEY = {
  kind: 'repeated by a retry',
  scope: 'route',
  remedy: 'Let the client send an id that is the same in each attempt. Store it under a unique index in the same transaction as the work.',
} as const;

async function sendInTurn(trial: Serial, stage: TrialStage): Promise<Pick<Observation, 'results' | 'previous'>> {
  const { sent, restartAfter, settlesAfter, worker, isPrompt, endsAtChange, recoveryMs } = trial;
  const { service } = stage;
  const results: Result[] = [];
  let previous: Observation['previous'];
  for (const one of sent) {
    if (results.length > 0 && isPrompt !== true) await (endsAtChange === true ? service.settleBriefly() : service.settle());
    if (results.length === restartAfter) await service.restart(worker);
    if (results.length === settlesAfter) await stage.untilSettled();
    if (trial.readsBeforeLast === true && results.length === sent.length - 1) previous = await service.state();
    results.push(await stage.start(one).result);
    if (recoveryMs !== undefined && results.length === 1) await sleep(recoveryMs);
    if (endsAtChange === true && statusOf(results[0]) !== statusOf(results.at(-1))) break;
  }
  if (recoveryMs !== undefined && sent.length === 0) await sleep(recoveryMs);
  if (results.length === restartAfter) {
    await service.settle();
    await service.restart(worker);
  }
  if (results.length === settlesAfter) await stage.untilSettled();
  return { results, previous };
}

function repeatedByClients({ profiles }: Planning): readonly PlannedTrial<Serial>[] {
  const repeated = profiles.filter(({ hasIdempotencyKey, isRetried, isRepeated }) => (hasIdempotencyKey || isRetried) && isRepeated);
  return repeated.map((profile) => ({ trial: serialOf([profile.name, profile.name]), profiles: [profile] }));
}

export const serialKind: TrialKind<Serial> = {
  names: ['serial'],
  schema: SERIAL,
  isRace: false,
  needsOwnStart: ({ restartAfter, recoveryMs = 0 }) => restartAfter !== undefined || recoveryMs > WARM_WAIT_MS_MAX,
  rounds: [{ rank: 60, plan: repeatedByClients }],

  async play(trial, stage) {
    await stage.open(trial);
    const { longTimers } = stage.tap;
    const earlier = longTimers.due;
    const { results, previous } = await sendInTurn(trial, stage);
    const timersMs = longTimers.due.filter((timer) => !earlier.includes(timer)).map(({ lengthMs }) => lengthMs);
    const respondedMs = performance.now();
    const outcome = await stage.outcomeOf(results);

    const later: (readonly Fact[])[] = [];
    const trailing = results.flatMap(sentAfterResponse);
    const isDone = trial.endsWith?.every((wanted) => trailing.some(({ signature }) => signature === wanted)) === true;
    for (const atMs of isDone ? [] : (trial.readsAtMs ?? [])) {
      await sleep(Math.max(0, Math.ceil(respondedMs + atMs - performance.now())));
      later.push(await stage.service.state());
    }
    return { ...outcome, previous, later, timersMs };
  },

  baselines: ({ sent, before }) => ({ usual: [inTurn(sent.slice(1), before)], others: [] }),

  assess({ sent }, outcome, judge) {
    const once = sent.slice(1);
    const match = judge.findMatch(once, outcome.state, { hasAttempts: true, isLeftOut: isRead });
    return match ?? { objection: { problem: REPEATED, outcome, expected: judge.baselinesOf(once) }, excuses: [] };
  },

  diagnose({ profiles }) {
    const culprit = profiles[0] as Profile;
    const named = culprit.hasIdempotencyKey ? WITH_KEY : WITHOUT_KEY;
    return { ...named, culprit, remedy: remedyFor(named.kind, culprit, named.remedy) };
  },

  describe: ({ profiles: [profile] }) =>
    `${profile?.name} was sent again${profile?.hasIdempotencyKey === true ? ' with the same key' : ''}, as after a lost response`,
};
