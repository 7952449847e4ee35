/** More copies of a request than the pool has connections. The app must make progress, and each transaction must keep its connection. */
import { z } from 'zod';
import { statusOf } from '../judge/statuses.js';
import type { Observation } from '../observation.js';
import type { Profile } from '../profile.js';
import type { TrialStage } from '../service/stage.js';
import { sleep } from '../service/waiting.js';
import { isMultiplexed, isToStore } from '../stores/lookup.js';
import { type Sent, TRIAL_FIELDS } from '../trial.js';
import type { Experiment } from './experiment.js';
import { diagnoseKnown, type KnownProblem, NO_BASELINES, oneOfEachRoute, sending } from './known-problem.js';
import type { TrialKind } from './trial-kind.js';

/** Pools have 10 connections by default. Each copy of a long request takes much time, unless it comes to a standstill. */
const COPIES = { short: 64, long: 24, withOneConnection: 12 };
const SHORT_REQUEST_MESSAGES = 12;
/** A timeout of the pool may end a standstill after a second. Without one, it outlasts the client. */
const STANDSTILL_MS = { timedOut: 900, lasting: 60_000 };
const LOOK_EVERY_MS = 100;

const BURST = z.strictObject({ kind: z.literal('burst'), ...TRIAL_FIELDS, copies: z.int().min(1), aloneMs: z.number().min(0) });
type Burst = z.infer<typeof BURST>;

interface Crowd extends Observation {
  /** The longest time without a message while requests waited, and the connections that were then idle in a transaction. */
  readonly silence: { readonly ms: number; readonly idle: number };
  readonly sharesTransactions: boolean;
}

const label = 'in a burst';
const SHARED: KnownProblem = {
  level: 'error',
  kind: 'transaction without its connection',
  says: 'began transactions on connections that were in those of other requests',
  label,
  remedy:
    'Take one connection with pool.connect(), and send BEGIN, every statement and COMMIT or ROLLBACK through it. pool.query() may use another connection each time.',
};

const standstill = (idle: number): KnownProblem => ({
  level: 'error',
  kind: 'exhausted pool',
  says: `came to a standstill${idle === 0 ? '' : `, with ${idle} connections idle in a transaction`}`,
  label,
  remedy:
    'Do not take a second connection from the pool while holding one: pass the transaction on. Release the connection on every path. A larger pool only needs a larger burst.',
});

function burstOf(profile: Profile): readonly Experiment<Burst>[] {
  const { messages, durationMs } = profile.result;
  const pooled = messages.filter((message) => isToStore(message) && !isMultiplexed(message));
  const usesSeveral = new Set(pooled.map(({ connection }) => connection)).size > 1;
  if (!usesSeveral && !pooled.some(({ transaction }) => transaction === 'begin')) return [];
  if (pooled.some(({ isNested }) => isNested)) return [];
  const isShort = messages.length <= SHORT_REQUEST_MESSAGES;
  const withOne = isShort ? COPIES.long : COPIES.withOneConnection;
  const withSeveral = isShort ? COPIES.short : COPIES.long;
  return [
    {
      trial: { kind: 'burst', ...sending(profile), copies: usesSeveral ? withSeveral : withOne, aloneMs: Math.ceil(durationMs) },
      profiles: [profile],
    },
  ];
}

async function play(trial: Burst, stage: TrialStage): Promise<Crowd> {
  await stage.open(trial);
  const { tap } = stage;
  const all = Array.from({ length: trial.copies }, () => stage.start(trial.sent[0] as Sent));
  let silence = { ms: 0, idle: 0 };
  while (!all.every((one) => one.isDone())) {
    const ms = tap.nowMs() - tap.activeAtMs;
    if (ms > silence.ms) silence = { ms, idle: tap.idleInTransaction };
    await sleep(Math.max(LOOK_EVERY_MS, Math.floor(ms / 20)));
  }
  const results = await Promise.all(all.map(({ result }) => result));
  await stage.outcomeOf([], []);
  const sharesTransactions = results.some(({ messages }) => messages.some(({ isNested }) => isNested));
  const oneOfEachStatus = new Map(results.map((result) => [statusOf(result), { ...result, messages: [] }]));
  return { results: [...oneOfEachStatus.values()], state: [], silence, sharesTransactions };
}

export const burstKind: TrialKind<Burst> = {
  names: ['burst'],
  option: 'burst',
  schema: BURST,
  isRace: true,
  rounds: [{ rank: 41, plan: ({ profiles }) => oneOfEachRoute(profiles).flatMap(burstOf) }],
  play,
  baselines: () => NO_BASELINES,

  assess({ aloneMs }, outcome: Crowd) {
    const { silence, results } = outcome;
    if (outcome.sharesTransactions) return { problem: SHARED, outcome, expected: [] };
    const lasts = silence.ms > aloneMs + STANDSTILL_MS.lasting && results.some(({ status }) => status === 0);
    const hasTimedOut = silence.ms > aloneMs + STANDSTILL_MS.timedOut && silence.idle > 0 && results.some(({ status }) => status >= 500);
    return lasts || hasTimedOut ? { problem: standstill(silence.idle), outcome, expected: [] } : undefined;
  },

  diagnose: diagnoseKnown,
  describe: ({ trial }) => `${trial.copies} copies of ${trial.sent[0]?.name} were sent at once`,
};
