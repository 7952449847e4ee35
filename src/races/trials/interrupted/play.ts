/** One request, and then its retry. A fault of the case does the kill. The response to `lostAt` is lost, or else the client disconnects. */
import { z } from 'zod';
import type { Fact } from '../../facts.js';
import { NAMES } from '../../habits.js';
import { isConflict } from '../../judge/statuses.js';
import type { Observation, Result } from '../../observation.js';
import type { Line } from '../../service/line.js';
import type { Started, TrialStage } from '../../service/stage.js';
import { RETRY_WAITS_MS, sleep, until } from '../../service/waiting.js';
import { MESSAGE_NAME, RECOVERY_FIELDS, type Sent, TRIAL_FIELDS } from '../../trial.js';

export const INTERRUPTED = z.strictObject({
  kind: z.literal(['kill', 'lose']),
  ...TRIAL_FIELDS,
  ...RECOVERY_FIELDS,
  lostAt: MESSAGE_NAME.optional(),
  rewritten: NAMES.optional(),
  /** The state is also read at the interruption, which shows what the service does about it. */
  readsInterrupted: z.literal(true).optional(),
  /** No GET precedes the retry. It could fill a cache, which serial runs do not. */
  isUnobserved: z.literal(true).optional(),
  /** The client waits and retries again while its retry gets a conflict status. */
  isPatient: z.literal(true).optional(),
});

export type Interrupted = z.infer<typeof INTERRUPTED>;
/** Any trial in which a request fails halfway, and is sent again. */
export type Retried = Omit<Interrupted, 'kind'> & { readonly kind: string };

async function disconnectAtFirstStep({ tap }: TrialStage, started: Started): Promise<void> {
  const begunMs = tap.activeAtMs;
  await until(() => started.isDone() || tap.activeAtMs > begunMs);
  started.disconnect();
}

async function interrupt(trial: Interrupted, sent: Sent, stage: TrialStage, onInterruption: () => void): Promise<Result> {
  const { kind, lostAt, recoveryMs } = trial;
  const { service, tap } = stage;
  const incarnations = (): string => [...tap.incarnations.values()].join();
  const before = incarnations();

  const loseReply = (line: Line): void => {
    onInterruption();
    line.loseReply();
  };
  tap.onStart = onInterruption;
  const started = stage.start(sent, lostAt && { at: lostAt, act: loseReply });
  if (kind === 'lose' && lostAt === undefined) {
    await disconnectAtFirstStep(stage, started);
    onInterruption();
  }
  const result = await started.result;

  await service.settle();
  if (kind === 'kill') await service.recover();
  if (recoveryMs !== undefined) await sleep(recoveryMs);
  stage.hasMissed = kind === 'kill' ? incarnations() === before : lostAt !== undefined && !tap.isHit;
  return result;
}

async function retry({ isPatient }: Interrupted, sent: Sent, stage: TrialStage): Promise<Result> {
  let result = await stage.retry(sent);
  for (const waitMs of isPatient === true ? RETRY_WAITS_MS : []) {
    if (!isConflict(result)) break;
    await sleep(waitMs);
    result = await stage.retry(sent);
  }
  return result;
}

export async function playInterrupted(trial: Interrupted, stage: TrialStage): Promise<Observation> {
  const [sent] = trial.sent;
  if (sent === undefined) throw new Error('the trial has no request');
  await stage.open(trial);
  let interrupted: readonly Fact[] | undefined;
  const result = await interrupt(trial, sent, stage, () => {
    if (trial.readsInterrupted === true) interrupted ??= stage.service.glance();
  });
  const first = await stage.outcomeOf([result], trial.isUnobserved === true ? [] : undefined);
  return { ...first, ...(interrupted && { interrupted }), retry: await stage.outcomeOf([await retry(trial, sent, stage)]) };
}
