/** A dependency misbehaves at one point of a request's work, and recovers. Then the request is sent again, and must be served as before. */
import { z } from 'zod';
import { failedExit, restarted } from '../../../sim/hosts/restart-caveats.js';
import type { Fact } from '../../facts.js';
import { isAccepted, isConflict, isSuccess } from '../../judge/statuses.js';
import type { Observation, Result } from '../../observation.js';
import { outlasting } from '../../service/client.js';
import type { Line } from '../../service/line.js';
import { SETTLES_MAX } from '../../service/service.js';
import type { Started, TrialStage } from '../../service/stage.js';
import { RETRY_WAITS_MS, sleep, until } from '../../service/waiting.js';
import { isToStore } from '../../stores/lookup.js';
import { isNamed, MESSAGE_NAME, nameOfMessage, type Sent } from '../../trial.js';
import { INTERRUPTED } from '../interrupted/play.js';
import { sending } from '../known-problem.js';
import { quoted } from '../planned-trial.js';
import { blamesClient, passesOnRejection } from './blame.js';
import { onEachUse, type Use, type Work } from './uses.js';

/** Just before or just after a moment. */
export const MARGIN_MS = 50;
const LOOK_EVERY_MS = 1_000;
/** What comes sooner after a message runs beside it, and follows no timer. */
const REACTION_MS_MIN = 100;

export const POINT = z.strictObject({
  ...MESSAGE_NAME.shape,
  text: z.string(),
  peer: z.string(),
  isToStore: z.boolean(),
  isBackground: z.boolean(),
  comesAgain: z.boolean(),
});

export const DISTURBED = z.strictObject({
  ...INTERRUPTED.omit({ lostAt: true, worker: true }).shape,
  kind: z.literal(['drop', 'slow']),
  at: POINT,
  /** The status of the second of two undisturbed requests. */
  againStatus: z.int(),
  /** Of `slow`: how late the reply comes. */
  delayMs: z.number().min(0).optional(),
  /** Of `slow`: the request waits for a call after it has written, as when it holds a lock. */
  mayHoldLease: z.literal(true).optional(),
  /** Of `drop`: the message arrives, and the connection is dropped before its reply. */
  losesReply: z.literal(true).optional(),
  /** Of `drop`: so many requests in turn are disturbed. */
  times: z.int().min(2).optional(),
});

export type Point = z.infer<typeof POINT>;
export type Disturbed = z.infer<typeof DISTURBED>;

/** What the service did while it waited for a slow reply. Times count from the message. */
export interface Wait {
  /** When it closed the connection. */
  readonly gaveUpMs: number | undefined;
  /** When it first responded, or sent another message. */
  readonly reactedMs: number | undefined;
}

export interface Exits extends Pick<Observation, 'ownCaveats'> {
  /** Whether the app or a worker has ended by itself. An uncaught error ends the run instead. */
  readonly hasExited: boolean;
}

export interface Disturbance extends Observation, Exits {
  readonly wait: Wait | undefined;
  /** The state just before the slow reply came, without responses. */
  readonly beforeReply?: readonly Fact[];
  /** How many requests were disturbed. */
  readonly hits: number;
  /** Whether even a patient client is no longer served. */
  readonly hasStopped: boolean;
  /** Whether a rejection of the first request may be a provider's own. */
  readonly passesOn?: boolean;
}

export const pointOf = (use: Use): Point => ({
  ...nameOfMessage(use),
  text: use.text,
  peer: use.peer,
  isToStore: isToStore(use),
  isBackground: use.isBackground,
  comesAgain: use.comesAgain,
});

/** No GET reads the state before the retry, since it could fill a cache or repair a connection. */
export function disturbing(kind: Disturbed['kind'], { profile, againStatus }: Work, use: Use): Disturbed {
  return { kind, ...sending(profile), at: pointOf(use), againStatus, isUnobserved: true, readsInterrupted: true };
}

/** As the summary lists it. */
export const participantOf = (at: Point | undefined, [sent]: readonly Sent[]): string =>
  `${at?.isBackground === true ? 'the job of ' : ''}${sent?.name}`;

/** Names the participant at the beginning of a sentence. */
export const workerOf = ({ isBackground }: Point, [sent]: readonly Sent[]): string =>
  isBackground ? `The background work of ${sent?.name}` : (sent?.name ?? '');

export const shownDelay = (ms: number): string => `${Math.round(ms / 100) / 10} s`;

export const hasFailed = ({ status }: Pick<Result, 'status'>): boolean => status === 0 || status >= 500;

/** GraphQL reports a failure with status 200. One that has reached no dependency is no rejection by the data. */
const failsWithoutStep = (result: Result): boolean =>
  isSuccess(result) && !isAccepted(result) && !result.messages.some(({ isStep }) => isStep);

export function hasExited({ service: { hosts }, tap }: TrialStage): boolean {
  const running = [...hosts.apps.slice(0, hosts.running), ...[...tap.workers].flatMap((name) => hosts.others[name] ?? [])];
  return running.some(({ isUp }) => !isUp);
}

/** A finding reports an exit, so the caveats about it would add nothing. */
export function exitsIn(stage: TrialStage): Exits {
  const hosts = [...stage.tap.apps, ...stage.tap.workers];
  return { hasExited: hasExited(stage), ownCaveats: hosts.flatMap((host) => [failedExit(host).id, restarted(host).id]) };
}

const isQuiet = ({ tap }: TrialStage): boolean => tap.nowMs() - tap.activeAtMs >= tap.habits.settleMs;

export interface Reached {
  readonly started: Started;
  /** Undefined if the work has ended without the message. */
  readonly line: Line | undefined;
  readonly atMs: number;
  /** When the service sent its next message after it. */
  nextMs(): number | undefined;
}

/** Sends the request, and waits until its work reaches the point. */
export async function reach(stage: TrialStage, sent: Sent, at: Point, act: (line: Line) => void): Promise<Reached> {
  const { tap } = stage;
  let line: Line | undefined;
  let atMs = 0;
  let nextMs: number | undefined;
  onEachUse(tap, (name, _message, own) => {
    if (line !== undefined && tap.nowMs() >= atMs + REACTION_MS_MIN) nextMs ??= tap.nowMs();
    if (line !== undefined || !isNamed(name, at)) return;
    line = own;
    atMs = tap.nowMs();
    act(own);
  });
  const started = stage.start(sent);
  await until(() => line !== undefined || started.isDone());
  await until(() => line !== undefined || isQuiet(stage), SETTLES_MAX * tap.habits.settleMs);
  return { started, line, atMs, nextMs: () => nextMs };
}

export function delaying(stage: TrialStage, { peer, text }: Point, delayMs: number): (line: Line) => void {
  return (line) => {
    stage.emit({ type: 'races.disturb', text: `${peer} takes ${delayMs / 1_000} s to reply to ${quoted(text)}` });
    line.delayReply(delayMs);
  };
}

/** Until the reply is due, or the service gives up. */
export async function waitFor({ tap }: TrialStage, reached: Reached, delayMs: number): Promise<Wait> {
  const { started, line, atMs } = reached;
  let respondedMs: number | undefined;
  if (!started.isDone()) void started.result.then(() => (respondedMs = tap.nowMs()));
  const leftMs = (): number => atMs + delayMs - tap.nowMs();
  while (line?.isOpen === true && leftMs() > 0) await sleep(Math.ceil(Math.min(leftMs(), LOOK_EVERY_MS)));

  const endMs = line?.closedMs ?? atMs + delayMs;
  const reactions = [respondedMs, reached.nextMs()].flatMap((ms) => (ms === undefined || ms >= endMs ? [] : [ms - atMs]));
  return {
    gaveUpMs: line?.closedMs === undefined ? undefined : Math.floor(line.closedMs - atMs),
    reactedMs: reactions.length === 0 ? undefined : Math.ceil(Math.min(...reactions)),
  };
}

interface Hit extends Pick<Disturbance, 'interrupted' | 'beforeReply'> {
  readonly result: Result;
  readonly wait?: Wait;
  readonly isHit: boolean;
}

async function disturb(trial: Disturbed, sent: Sent, stage: TrialStage): Promise<Hit> {
  const { at, delayMs, losesReply } = trial;
  const drop = (line: Line): void => {
    const when = losesReply === true ? 'before its reply to' : 'instead of taking';
    stage.emit({ type: 'races.disturb', text: `${at.peer} drops the connection ${when} ${quoted(at.text)}` });
    if (losesReply === true) line.loseReply();
    else line.drop();
  };
  const misbehave = delayMs === undefined ? drop : delaying(stage, at, delayMs);
  const states: { interrupted?: readonly Fact[]; beforeReply?: readonly Fact[] } = {};
  let timer: NodeJS.Timeout | undefined;
  const reached = await reach(stage, outlasting(delayMs ?? 0, sent), at, (line) => {
    if (trial.readsInterrupted === true && trial.times === undefined) {
      states.interrupted = stage.service.glance();
      if (delayMs !== undefined) timer = setTimeout(() => (states.beforeReply = stage.service.glance()), delayMs - 1);
    }
    misbehave(line);
  });
  const isHit = reached.line !== undefined;
  const wait = isHit && delayMs !== undefined ? await waitFor(stage, reached, delayMs) : undefined;
  const result = await reached.started.result;
  await stage.service.settle();
  clearTimeout(timer);
  return { result, isHit, ...states, ...(wait && { wait }) };
}

/** A circuit breaker or a reconnection may need minutes. An accepted request is not sent again, since its work may still come. */
async function retry(trial: Disturbed, sent: Sent, stage: TrialStage): Promise<{ result: Result; hasStopped: boolean }> {
  const { at, againStatus, isPatient } = trial;
  let isReached = false;
  onEachUse(stage.tap, ({ signature }) => void (isReached ||= signature === at.signature));
  let result = await stage.retry(sent);
  const isBroken = (): boolean => (hasFailed(result) && !hasFailed({ status: againStatus })) || (at.comesAgain && failsWithoutStep(result));
  const isIgnored = (): boolean => at.isBackground && at.comesAgain && isAccepted(result) && !isReached;

  await stage.service.settle();
  for (const waitMs of RETRY_WAITS_MS) {
    const sendsAgain = isBroken() || (isPatient === true && isConflict(result));
    if (hasExited(stage) || !(sendsAgain || isIgnored())) break;
    await until(() => !sendsAgain && isReached, waitMs);
    if (sendsAgain) result = await stage.retry(sent);
    await stage.service.settle();
  }
  return { result, hasStopped: isBroken() || isIgnored() };
}

export async function playDisturbed(trial: Disturbed, stage: TrialStage): Promise<Disturbance> {
  const { times = 1, recoveryMs } = trial;
  const sent = trial.sent[0] as Sent;
  await stage.open(trial);
  const { result, wait, isHit, ...states } = await disturb(trial, sent, stage);
  stage.hasMissed = !isHit;
  const passesOn = blamesClient(result) && passesOnRejection(result, trial.at.peer, stage.tap.calls());
  let hits = Number(isHit);
  // A service that retries without end would make each further request wait long.
  while (isHit && hits < times && isQuiet(stage) && (await disturb(trial, sent, stage)).isHit) hits++;
  if (recoveryMs !== undefined) await sleep(recoveryMs);

  const first = await stage.outcomeOf([result], []);
  const { result: again, hasStopped } = await retry(trial, sent, stage);
  stage.tap.onStep = undefined;
  stage.isSpent = hasStopped || hasExited(stage);
  const second = await stage.outcomeOf([again], stage.isSpent || times > 1 ? [] : undefined);
  return { ...first, ...states, retry: second, wait, hits, hasStopped, ...(passesOn && { passesOn }), ...exitsIn(stage) };
}
