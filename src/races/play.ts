/** Plays one trial against the running service. */
import type { ProgramEvent, Random, Tracer } from '../core/ports.js';
import { contentOf } from './client.js';
import type { RacesDefinition } from './definition.js';
import {
  type Fact,
  isOverlapping,
  type Message,
  type Observation,
  type Outcome,
  type Result,
  RETRY_WAITS_MS,
  type Sent,
  type Serial,
  type Trial,
} from './plan.js';
import { type Service, sleep } from './service.js';
import { isConflict, statusOf } from './statuses.js';
import { FIRST_RANGE } from './stores.js';
import { LOOK_MS, type Tap } from './tap.js';

/** Long enough to see twice what a service does every 30 s. */
const IDLE_MS = 64_000;
/** Runs differ by a random wait, so that whatever depends on the time shows as volatile. */
const SHIFT_MS_MAX = 2_000;
/** Likewise for what is derived from an id, such as an invoice number. A killed request may use up an id. */
const ID_SHIFT_MAX = 1_000;
/** After a response, while another request is held. */
const AFTERMATH_MS = 20;

export type RacesEvent =
  | { readonly type: 'races.send'; readonly name: string; readonly isRetry: boolean }
  | { readonly type: 'races.hold'; readonly name: string; readonly message: string }
  | { readonly type: 'races.release' }
  | { readonly type: 'races.end' };

export interface Stage {
  readonly definition: RacesDefinition;
  readonly service: Service;
  readonly tap: Tap;
  readonly tracer: Tracer;
  readonly random: Random;
  /** The service starts no earlier. */
  readonly earliestMs: number;
  /** Called when the app has not sent a message at which the trial was to hold or interrupt it. */
  readonly onMissed: () => void;
  /** Called when the requests of the trial begin, and when their work has ended. */
  readonly onRacing: (isRacing: boolean) => void;
}

interface Started {
  readonly result: Promise<Result>;
  isDone(): boolean;
  disconnect(): void;
}

const emit = ({ tracer }: Stage, event: RacesEvent & ProgramEvent): void => tracer.emit(event);

function start(stage: Stage, sent: Sent, aim?: Parameters<Tap['begin']>[0], isRetry = false): Started {
  emit(stage, { type: 'races.send', name: sent.name, isRetry });
  const [messages, begunMs] = [stage.tap.begin(aim), performance.now()];
  const exchange = stage.service.send(sent);
  let isDone = false;
  stage.tap.openRequests++;
  const result = exchange.response.then((response): Result => {
    isDone = true;
    stage.tap.openRequests--;
    const body = contentOf(response, stage.tap.apps);
    return { name: sent.name, status: response.status, body, durationMs: performance.now() - begunMs, messages };
  });
  return { result, isDone: () => isDone, disconnect: () => exchange.disconnect() };
}

async function until(condition: () => boolean, limitMs = Number.POSITIVE_INFINITY): Promise<void> {
  const begunMs = performance.now();
  // Slower and slower, because a request may wait for minutes.
  while (!condition() && performance.now() - begunMs < limitMs)
    await sleep(Math.max(LOOK_MS, Math.floor((performance.now() - begunMs) / 20)));
}

async function outcomeOf(stage: Stage, results: readonly Result[]): Promise<Outcome> {
  await stage.service.settle();
  stage.onRacing(false);
  emit(stage, { type: 'races.end' });
  return { results, state: await stage.service.state() };
}

async function serial(
  stage: Stage,
  { sent, restartAfter, worker, isPrompt, endsAtChange, recoveryMs, readsAtMs = [] }: Serial,
): Promise<Observation> {
  const results: Result[] = [];
  for (const one of sent) {
    if (results.length > 0 && isPrompt !== true) await stage.service.settle();
    if (results.length === restartAfter) await stage.service.restart(worker);
    results.push(await start(stage, one).result);
    if (recoveryMs !== undefined && results.length === 1) await sleep(recoveryMs);
    if (endsAtChange === true && statusOf(results[0]) !== statusOf(results.at(-1))) break;
  }
  if (recoveryMs !== undefined && sent.length === 0) await sleep(recoveryMs);
  if (results.length === restartAfter) {
    await stage.service.settle();
    await stage.service.restart(worker);
  }
  const respondedMs = performance.now();
  const outcome = await outcomeOf(stage, results);
  const later: (readonly Fact[])[] = [];
  for (const atMs of readsAtMs) {
    await sleep(Math.max(0, Math.ceil(respondedMs + atMs - performance.now())));
    later.push(await stage.service.state());
  }
  return { ...outcome, later };
}

async function concurrent(stage: Stage, sent: readonly Sent[], holdMs: number): Promise<Observation> {
  const { tap } = stage;
  const all: Started[] = [];
  let isHolding = false;
  for (const one of sent) {
    const { name, holdAt, holdsReply = false, afterMs = 0 } = one;
    if (afterMs > 0) await sleep(afterMs);
    const started = start(stage, one, holdAt === undefined ? undefined : { at: holdAt, action: holdsReply ? 'hold-reply' : 'hold' });
    all.push(started);
    if (holdAt === undefined && !isHolding) continue;
    // The message may follow the response.
    await until(() => tap.isHit || (holdAt === undefined && started.isDone()), holdMs);
    if (tap.isHit) emit(stage, { type: 'races.hold', name, message: `${holdsReply ? 'the reply to ' : ''}${holdAt?.signature ?? ''}` });
    else if (started.isDone()) await sleep(AFTERMATH_MS);
    if (holdAt !== undefined && !tap.isHit) stage.onMissed();
    isHolding ||= tap.isHit;
  }
  const isBlockedInApp = isHolding && all.at(-1)?.isDone() === false && (tap.isQueued || !tap.isWaitingForServer);
  if (isHolding) emit(stage, { type: 'races.release' });
  if (isOverlapping(sent)) stage.service.overlapNextStatements();
  tap.release();
  return { ...(await outcomeOf(stage, await Promise.all(all.map(({ result }) => result)))), isBlockedInApp };
}

async function interrupted(
  stage: Stage,
  { kind, sent: [sent], lostAt, isPatient, recoveryMs }: Extract<Trial, { kind: 'kill' | 'lose' }>,
): Promise<Observation> {
  const { service, tap } = stage;
  if (sent === undefined) throw new Error('the trial has no request');
  const incarnations = (): string => [...tap.incarnations.values()].join();
  const before = incarnations();
  const started = start(stage, sent, lostAt === undefined ? undefined : { at: lostAt, action: 'lose' });
  if (kind === 'lose' && lostAt === undefined) {
    const begunMs = tap.activeAtMs;
    await until(() => started.isDone() || tap.activeAtMs > begunMs);
    started.disconnect();
  }
  const result = await started.result;
  await service.settle();
  if (kind === 'kill') await service.recover();
  if (recoveryMs !== undefined) await sleep(recoveryMs);
  if (kind === 'kill' ? incarnations() === before : lostAt !== undefined && !tap.isHit) stage.onMissed();
  const first = await outcomeOf(stage, [result]);
  let retried = await start(stage, sent, undefined, true).result;
  for (const waitMs of isPatient === true ? RETRY_WAITS_MS : []) {
    if (!isConflict(retried)) break;
    await sleep(waitMs);
    retried = await start(stage, sent, undefined, true).result;
  }
  return { ...first, retry: await outcomeOf(stage, [retried]) };
}

async function idle({ service, tap, definition: { ignore = [], instances = 2, settleMs, setUp = [] } }: Stage): Promise<Observation> {
  const states: (readonly Fact[])[] = [await service.state()];
  const [messages, ofOtherHosts]: [Message[], Message[]] = [[], []];
  tap.onOtherHost = (message) => void ofOtherHosts.push(message);
  const begunMs = tap.nowMs();
  for (let half = 0; half < 2; half++) {
    const [seen, offsetMs] = [tap.begin(), tap.nowMs() - begunMs];
    await sleep(IDLE_MS / 2);
    messages.push(...seen.map((one) => ({ ...one, atMs: offsetMs + one.atMs })));
    states.push(await service.state());
  }
  const { facts: requests, unusable } = service.named;
  const survey = {
    requests,
    unusable,
    rejectedInSetup: service.rejectedInSetup,
    portAdvice: service.portAdvice,
    tables: service.tables,
    indirect: service.indirect,
    states,
    messages,
    ofOtherHosts,
    durationMs: IDLE_MS,
    options: { ignore, instances, settleMs, hasSetup: typeof setUp === 'function' || setUp.length > 0 },
  };
  return { results: [], state: [], survey };
}

/** Throws UsageError if the service does not start, or its setup fails. */
export async function play(stage: Stage, trial: Trial): Promise<Observation> {
  const { service, random } = stage;
  await sleep(Math.ceil(stage.earliestMs) + random.int(4 * SHIFT_MS_MAX));
  await service.start(trial.instances, FIRST_RANGE + random.fork('ids').int(ID_SHIFT_MAX));
  for (const name of trial.before) {
    await service.send({ name }).response;
    await service.settle();
  }
  await sleep(random.int(SHIFT_MS_MAX));
  stage.onRacing(true);
  if (trial.kind === 'idle') return idle(stage);
  if (trial.kind === 'serial') return serial(stage, trial);
  return trial.kind === 'concurrent' ? concurrent(stage, trial.sent, trial.holdMs) : interrupted(stage, trial);
}
