/** Held messages are released together, when the last request has ended or has had `holdMs`. If all are held, their statements overlap. */
import { z } from 'zod';
import { NAMES } from '../../habits.js';
import { isAccepted } from '../../judge/statuses.js';
import type { Observation } from '../../observation.js';
import { outlasting } from '../../service/client.js';
import type { Started, TrialStage } from '../../service/stage.js';
import type { Aim } from '../../service/tap.js';
import { sleep, until } from '../../service/waiting.js';
import { type Sent, TRIAL_FIELDS } from '../../trial.js';
import { JOB } from '../participants/job-trial.js';

/** After a response while another request is held, and for a query string to reach its pause. */
const AFTERMATH_MS = 20;
/** A request that fails sooner after its hold has another reason than a timeout. */
const TIMEOUT_MS_MIN = 100;

export const CONCURRENT = z.strictObject({
  kind: z.literal('concurrent'),
  ...TRIAL_FIELDS,
  holdMs: z.number().min(0),
  /** The requests are sent so long after the beginning of a millisecond. */
  phaseMicros: z.int().min(0).optional(),
  /** The hold divides a pipeline that the server usually reads at once. */
  isRare: z.literal(true).optional(),
  /** The orders in which both requests may come before their jobs. */
  waiting: z.array(JOB).readonly().optional(),
  /** The requests with the method DELETE. */
  deleting: NAMES.optional(),
});

export type Concurrent = z.infer<typeof CONCURRENT>;

export const isOverlapping = (sent: readonly Sent[]): boolean => sent.every(({ holdAt }) => holdAt !== undefined);

export const isHeldWithin = (sent: readonly Sent[]): boolean => sent.some(({ holdsStatement }) => holdsStatement !== undefined);

export function aimOf({ holdAt, holdsReply }: Sent): Aim | undefined {
  return holdAt && { at: holdAt, act: (line) => (holdsReply === true ? line.holdReply() : line.hold()) };
}

/** The statement begins so much later than the others. */
function aimLagging({ holdAt, lagMs }: Sent, { tap }: TrialStage, releasedMs: () => number): Aim | undefined {
  if (holdAt === undefined || lagMs === undefined) return undefined;
  return { at: holdAt, act: (line) => line.hold(() => tap.nowMs() >= releasedMs() + lagMs) };
}

/** Only the server can stop between the statements of a query string. It does so for as long as any hold may last. */
function aimWithin({ holdAt, holdsStatement: before }: Sent, { service }: TrialStage, holdMs: number): Aim | undefined {
  if (holdAt === undefined || before === undefined) return undefined;
  const pause = { signature: holdAt.signature, before, ms: AFTERMATH_MS + holdMs };
  return { at: holdAt, act: () => service.stores.forEach((store) => store.pause?.(pause)) };
}

/** Lets a request run until it is held, has ended, or waits for a held one. Returns whether it is held. */
async function advance(stage: TrialStage, { name, holdAt, holdsReply }: Sent, started: Started, limitMs: number): Promise<boolean> {
  const { tap } = stage;
  // The message may follow the response.
  await until(() => tap.isHit || (holdAt === undefined && started.isDone()), limitMs);
  if (tap.isHit)
    stage.emit({ type: 'races.hold', name, message: `${holdsReply === true ? 'the reply to ' : ''}${holdAt?.signature ?? ''}` });
  else if (started.isDone()) await sleep(AFTERMATH_MS);
  return tap.isHit;
}

/** Call it when a request is held. Returns the function that says whether the request has since failed by a timeout of the app. */
export function watchForTimeout(started: Started): () => boolean {
  const heldMs = performance.now();
  let hasTimedOut = false;
  void started.result.then((result) => (hasTimedOut = !isAccepted(result) && performance.now() - heldMs >= TIMEOUT_MS_MIN));
  return () => hasTimedOut;
}

export async function playConcurrent(trial: Concurrent, stage: TrialStage): Promise<Observation> {
  await stage.open(trial);
  if (trial.phaseMicros !== undefined) await stage.untilPhase(trial.phaseMicros);
  const { tap, service } = stage;
  const all: Started[] = [];
  const timeouts: (() => boolean)[] = [];
  // Each request may take its time once while others are held, and once after the release.
  const busyMs = 2 * trial.sent.length * trial.holdMs + tap.habits.settleMs;
  let isHolding = false;
  let releasedMs = Number.POSITIVE_INFINITY;
  for (const sent of trial.sent) {
    const { afterMs = 0, holdAt } = sent;
    if (afterMs > 0) await sleep(afterMs);
    const started = stage.start(
      outlasting(busyMs, sent),
      aimWithin(sent, stage, trial.holdMs) ?? aimLagging(sent, stage, () => releasedMs) ?? aimOf(sent),
    );
    all.push(started);
    if (holdAt === undefined && !isHolding) continue;
    // Work that polling picks up may come a whole period later than in the study.
    const limitMs = trial.holdMs + (isHolding ? 0 : tap.habits.settleMs);
    const isHeld = await advance(stage, sent, started, limitMs);
    isHolding ||= isHeld;
    // A pause in the server ends by itself, so the request may then fail by the race.
    if (sent.holdsStatement !== undefined) await sleep(AFTERMATH_MS);
    else if (isHeld) timeouts.push(watchForTimeout(started));
    // A later request may wait for a held one instead.
    stage.hasMissed ||= !isHolding;
  }

  const isLastWaiting = isHolding && all.at(-1)?.isDone() === false;
  const isBlockedInApp = isLastWaiting && (tap.isQueued || !tap.isWaitingForServer);
  const hasTimedOut = timeouts.some((hasEnded) => hasEnded());
  if (isHolding) stage.emit({ type: 'races.release' });
  if (isOverlapping(trial.sent)) for (const store of service.stores) store.overlap?.();
  tap.release();
  releasedMs = tap.nowMs();

  const results = await Promise.all(all.map(({ result }) => result));
  if (isHeldWithin(trial.sent)) for (const store of service.stores) store.pause?.(null);
  return { ...(await stage.outcomeOf(results)), isBlockedInApp, ...(hasTimedOut && { hasTimedOut }) };
}
