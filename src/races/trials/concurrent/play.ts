/** Held messages are released together, when the last request has ended or has had `holdMs`. If all are held, their statements overlap. */
import { z } from 'zod';
import type { Observation } from '../../observation.js';
import type { Started, TrialStage } from '../../service/stage.js';
import type { Aim } from '../../service/tap.js';
import { sleep, until } from '../../service/waiting.js';
import { type Sent, TRIAL_FIELDS } from '../../trial.js';

/** After a response while another request is held, and for a query string to reach its pause. */
const AFTERMATH_MS = 20;

export const CONCURRENT = z.strictObject({
  kind: z.literal('concurrent'),
  ...TRIAL_FIELDS,
  holdMs: z.number().min(0),
  /** The hold divides a pipeline that the server usually reads at once. */
  isRare: z.literal(true).optional(),
});

export type Concurrent = z.infer<typeof CONCURRENT>;

export const isOverlapping = (sent: readonly Sent[]): boolean => sent.every(({ holdAt }) => holdAt !== undefined);

export const isHeldWithin = (sent: readonly Sent[]): boolean => sent.some(({ holdsStatement }) => holdsStatement !== undefined);

export function aimOf({ holdAt, holdsReply }: Sent): Aim | undefined {
  return holdAt && { at: holdAt, act: (line) => (holdsReply === true ? line.holdReply() : line.hold()) };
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

export async function playConcurrent(trial: Concurrent, stage: TrialStage): Promise<Observation> {
  await stage.open(trial);
  const { tap, service } = stage;
  const all: Started[] = [];
  let isHolding = false;
  for (const sent of trial.sent) {
    const { afterMs = 0, holdAt } = sent;
    if (afterMs > 0) await sleep(afterMs);
    const started = stage.start(sent, aimWithin(sent, stage, trial.holdMs) ?? aimOf(sent));
    all.push(started);
    if (holdAt === undefined && !isHolding) continue;
    // Work that polling picks up may come a whole period later than in the study.
    const limitMs = trial.holdMs + (isHolding ? 0 : tap.habits.settleMs);
    if (await advance(stage, sent, started, limitMs)) isHolding = true;
    if (sent.holdsStatement !== undefined) await sleep(AFTERMATH_MS);
    // A later request may wait for a held one instead.
    stage.hasMissed ||= !isHolding;
  }

  const isLastWaiting = isHolding && all.at(-1)?.isDone() === false;
  const isBlockedInApp = isLastWaiting && (tap.isQueued || !tap.isWaitingForServer);
  if (isHolding) stage.emit({ type: 'races.release' });
  if (isOverlapping(trial.sent)) for (const store of service.stores) store.overlap?.();
  tap.release();

  const results = await Promise.all(all.map(({ result }) => result));
  if (isHeldWithin(trial.sent)) for (const store of service.stores) store.pause?.(null);
  return { ...(await stage.outcomeOf(results)), isBlockedInApp };
}
