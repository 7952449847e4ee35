/** More copies of a request than the pool has connections. The app must make progress, and each transaction must keep its connection. */
import { z } from 'zod';
import { isRejected, isSuccess, statusOf } from '../judge/statuses.js';
import type { Message, Observation, Result } from '../observation.js';
import { DATA_FILES, FILES, type Profile } from '../profile.js';
import type { Started, TrialStage } from '../service/stage.js';
import type { Tap } from '../service/tap.js';
import { sleep } from '../service/waiting.js';
import { isPooled } from '../stores/lookup.js';
import { type Sent, TRIAL_FIELDS } from '../trial.js';
import { failsForGood, FULL_DISK } from './full-disk.js';
import { diagnoseKnown, type KnownProblem, NO_BASELINES, oneOfEachHandler, sending, withoutBaselines } from './known-problem.js';
import { levelOf, type PlannedTrial, type Planning } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

/**
 * Pools have 10 connections by default, and PostgreSQL allows 100. Each copy of a long request takes much time, unless it comes to a standstill.
 */
const COPIES = { short: 64, long: 24, withOneConnection: 12, largest: 80 };
/** More than PostgreSQL and MySQL allow by default. */
const BEYOND_SERVER = { copies: 160, connections: 100 };
const SHORT_REQUEST_MESSAGES = 12;
/** A timeout of the pool may end a standstill after a second. Without one, it outlasts the client. */
const STANDSTILL_MS = { timedOut: 900, lasting: 60_000 };
const LOOK_EVERY_MS = 100;

const BURST = z.strictObject({
  kind: z.literal('burst'),
  ...TRIAL_FIELDS,
  copies: z.int().min(1),
  aloneMs: z.number().min(0),
  /** Whether the request uses several connections when it is sent alone. */
  usesSeveral: z.boolean().optional(),
});
type Burst = z.infer<typeof BURST>;

/** A time without a message while requests waited. */
interface Silence {
  readonly ms: number;
  /** Since the requests were sent. */
  readonly untilMs: number;
  /** The connections that were then idle in a transaction. */
  readonly idle: number;
  readonly waitsForServer: boolean;
}

interface Crowd extends Observation {
  /** The longest one. */
  readonly silence: Silence;
  /** Whether the first response after it was a failure, as after a timeout. */
  readonly endsInFailure: boolean;
  /** Of one more request, after the burst. */
  readonly next: Result;
  readonly connections: number;
  readonly sharesTransactions: boolean;
}

const label = 'in a burst';
const SHARED: KnownProblem = {
  level: 'error',
  kind: 'transaction without its connection',
  id: 'shared',
  says: 'began transactions on connections that were in those of other requests',
  label,
  remedy:
    'Take one connection with pool.connect(), and send BEGIN, every statement and COMMIT or ROLLBACK through it. pool.query() may use another connection each time.',
};

const UNLIMITED: KnownProblem = {
  level: 'error',
  kind: 'more connections than the server allows',
  id: 'unlimited',
  says: 'each opened a connection, until the server rejected further ones',
  label,
  scope: 'service',
  remedy:
    "Use one pool, and limit it so that all instances together stay below the server's max_connections. Requests then wait for a connection.",
};

const FOR_SECOND_CONNECTION = 'Do not take a second connection from the pool while holding one: pass the transaction on. ';

const standstill = (idle: number, { usesSeveral }: Burst): KnownProblem => ({
  level: 'error',
  kind: 'exhausted pool',
  id: 'standstill',
  says: `came to a standstill${idle === 0 ? '' : `, with ${idle} connections idle in a transaction`}`,
  label,
  remedy: `${usesSeveral === true ? FOR_SECOND_CONNECTION : ''}Release the connection on every path. A larger pool only needs a larger burst.`,
});

const connectionsOf = (messages: readonly Message[]): number => new Set(messages.filter(isPooled).map(({ connection }) => connection)).size;

/** GraphQL reports a failure of the server with status 200. */
const isFailure = (result: Result): boolean => result.status >= 500 || (isSuccess(result) && isRejected(result));

function burstOf(profile: Profile): readonly PlannedTrial<Burst>[] {
  const { messages, durationMs } = profile.result;
  const pooled = messages.filter(isPooled);
  const usesSeveral = connectionsOf(messages) > 1;
  if (!usesSeveral && !pooled.some(({ transaction }) => transaction === 'begin')) return [];
  if (pooled.some(({ isNested }) => isNested)) return [];
  const isShort = messages.length <= SHORT_REQUEST_MESSAGES;
  const withOne = isShort ? COPIES.long : COPIES.withOneConnection;
  const withSeveral = isShort ? COPIES.short : COPIES.long;
  const copies = usesSeveral ? withSeveral : withOne;
  return [{ trial: { kind: 'burst', ...sending(profile), copies, usesSeveral, aloneMs: Math.ceil(durationMs) }, profiles: [profile] }];
}

/** Any request shows whether the number of connections has a limit. */
function plan({ profiles }: Planning): readonly PlannedTrial<Burst>[] {
  const bursts = oneOfEachHandler(profiles).flatMap(burstOf);
  const plain = profiles.find(({ result }) => result.messages.some(isPooled) && !result.messages.some(({ isNested }) => isNested));
  if (bursts.length > 0 || plain === undefined) return bursts;
  const aloneMs = Math.ceil(plain.result.durationMs);
  return [{ trial: { kind: 'burst', ...sending(plain), copies: COPIES.withOneConnection, aloneMs }, profiles: [plain] }];
}

/** Files that stay fill any disk in time, so only temporary ones count. */
function planForDisk({ profiles, survey }: Planning): readonly PlannedTrial<Burst>[] {
  if (survey.options.diskBytes === undefined) return [];
  const users = oneOfEachHandler(profiles).filter(({ writes }) => writes.has(FILES) && !writes.has(DATA_FILES));
  return users.map((profile) => ({
    trial: { kind: 'burst', ...sending(profile), copies: COPIES.long, aloneMs: Math.ceil(profile.result.durationMs) },
    profiles: [profile],
  }));
}

async function longestSilence(tap: Tap, all: readonly Started[]): Promise<Silence> {
  const begunMs = tap.nowMs();
  let silence: Silence = { ms: 0, untilMs: 0, idle: 0, waitsForServer: false };
  while (!all.every((one) => one.isDone())) {
    const ms = tap.nowMs() - tap.activeAtMs;
    const untilMs = tap.nowMs() - begunMs;
    if (ms > silence.ms) silence = { ms, untilMs, idle: tap.idleInTransaction, waitsForServer: tap.isWaitingForServer };
    await sleep(Math.max(LOOK_EVERY_MS, Math.floor(ms / 20)));
  }
  return silence;
}

async function play(trial: Burst, stage: TrialStage): Promise<Crowd> {
  await stage.open(trial);
  const sent = trial.sent[0] as Sent;
  const all = Array.from({ length: trial.copies }, () => stage.start(sent));
  const silence = await longestSilence(stage.tap, all);
  const results = await Promise.all(all.map(({ result }) => result));
  await stage.service.settle();
  const next = await stage.start(sent).result;
  await stage.outcomeOf([], []);

  const messages = results.flatMap((result) => result.messages);
  const [afterSilence] = results.filter(({ durationMs }) => durationMs >= silence.untilMs).sort((a, b) => a.durationMs - b.durationMs);
  const oneOfEachStatus = new Map(results.map((result) => [statusOf(result), { ...result, messages: [] }]));
  return {
    results: [...oneOfEachStatus.values()],
    state: [],
    silence,
    endsInFailure: afterSilence !== undefined && isFailure(afterSilence),
    next,
    connections: connectionsOf(messages),
    sharesTransactions: messages.some(({ isNested }) => isNested),
  };
}

function hasStandstill({ aloneMs, usesSeveral }: Burst, { silence, results, endsInFailure }: Crowd): boolean {
  if (silence.ms > aloneMs + STANDSTILL_MS.lasting && results.some(({ status }) => status === 0)) return true;
  if (silence.ms <= aloneMs + STANDSTILL_MS.timedOut) return false;
  if (silence.idle > 0) return results.some(isFailure);
  // Without a transaction, no message shows that a connection is held. The pause of a slow queue ends with a success.
  return usesSeveral === true && !silence.waitsForServer && endsInFailure;
}

/** Whether the request after the burst has waited in vain for a connection. */
function hasLeaked({ aloneMs }: Burst, { next }: Crowd): boolean {
  const hasFailed = next.status === 0 || isFailure(next);
  return hasFailed && next.durationMs > aloneMs + STANDSTILL_MS.timedOut && !next.messages.some(isPooled);
}

export const burstKind: TrialKind<Burst> = {
  names: ['burst'],
  option: 'burst',
  schema: BURST,
  isRace: true,
  rounds: [{ rank: 41, plan: (search) => [...plan(search), ...planForDisk(search)] }],
  play,
  baselines: () => NO_BASELINES,

  assess(trial, outcome: Crowd) {
    if (outcome.hasFilledDisk === true && outcome.results.some(failsForGood)) return withoutBaselines(FULL_DISK, outcome);
    if (outcome.sharesTransactions) return withoutBaselines(SHARED, outcome);
    if (trial.copies === BEYOND_SERVER.copies) {
      const isOverLimit = outcome.connections >= BEYOND_SERVER.connections && outcome.results.some(isFailure);
      return withoutBaselines(isOverLimit ? UNLIMITED : undefined, outcome);
    }
    const isExhausted = hasStandstill(trial, outcome) || hasLeaked(trial, outcome);
    return withoutBaselines(isExhausted ? standstill(outcome.silence.idle, trial) : undefined, outcome);
  },

  // If each copy got a connection, the pool may be larger than the burst.
  async followUp(attempt, search) {
    const { planned, observation } = attempt;
    const { trial } = planned;
    const connections = (observation as Crowd | undefined)?.connections ?? 0;
    if (levelOf(attempt) !== undefined || connections < trial.copies || trial.copies === BEYOND_SERVER.copies) return [attempt];
    const larger: Burst = { ...trial, copies: trial.copies === COPIES.largest ? BEYOND_SERVER.copies : COPIES.largest };
    return search.run({ ...planned, trial: larger });
  },

  diagnose: diagnoseKnown,
  describe: ({ trial }) => `${trial.copies} copies of ${trial.sent[0]?.name} were sent at once`,
};
