/** Plays a trial of a job. */
import type { Message, Observation } from '../../observation.js';
import { outlasting } from '../../service/client.js';
import type { Line } from '../../service/line.js';
import type { Started, TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import { isMultiplexed } from '../../stores/lookup.js';
import type { Sent } from '../../trial.js';
import { aimOf, watchForTimeout } from '../concurrent/play.js';
import { landingAfterFailure, landingFor, SLACK_MS, TICK_WAIT_MS, wake } from './dates.js';
import type { Job, JobObservation, Tick } from './job-trial.js';
import { watch } from './watch.js';

/** For the cases of 0.4.0. */
const HOLD_MS = 300;
/** So many waiting steps go on one by one. A job may send its first step again for each item. */
const TURNS_MAX = 6;

/** Sees every step of the service, including those of polling, and stops those of jobs. */
class JobSteps {
  readonly sent: Message[] = [];
  /** Whether the periodic job has sent its first step. */
  hasBegun = false;
  isHeld = false;
  /** The steps that have been made to wait. */
  waiting = 0;
  #turn = 0;
  #makesWait: boolean;
  #holdsAt: string | undefined;
  readonly #trial: Job;
  readonly #stage: TrialStage;
  readonly #habits: TrialStage['tap']['habits'];

  constructor(trial: Job, stage: TrialStage) {
    const { tap } = stage;
    this.#trial = trial;
    this.#stage = stage;
    this.#habits = tap.habits;
    this.#holdsAt = trial.holdsJobAt;
    this.#makesWait = trial.waits !== undefined && trial.holdsJobAt === undefined && trial.isAfter !== true && trial.isKilled !== true;
    tap.habits = { ...tap.habits, background: [], occasional: [] };
    tap.onStep = (message, line) => this.#see(message, line);
  }

  /** Lets the waiting steps go on, each after the job before it has had this time. */
  async releaseInTurn(ms: number): Promise<void> {
    while (this.#turn < Math.min(this.waiting, TURNS_MAX)) {
      this.#turn++;
      await sleep(ms);
    }
    this.#makesWait = false;
    this.#turn = this.waiting;
  }

  end(): void {
    const { tap } = this.#stage;
    tap.onStep = undefined;
    tap.habits = this.#habits;
  }

  #see(message: Message, line: Line): void {
    const { tick, waits } = this.#trial;
    const { signature } = message;
    const isPolling = this.#habits.background.includes(signature);
    if (!isPolling) this.sent.push(message);
    if (this.#stage.tap.openRequests > 0 && waits?.ambiguous.includes(signature) === true) return;
    this.hasBegun ||= signature === tick?.first || message.text === tick?.text;

    if (signature === this.#holdsAt) {
      this.#holdsAt = undefined;
      this.isHeld = true;
      return line.hold();
    }
    const looksForWork = isPolling && this.#turn === 0 && !isMultiplexed(message) && waits?.sources.some((one) => message.reads.has(one));
    if (!this.#makesWait || !(looksForWork === true || waits?.steps.includes(signature) === true)) return;
    const place = ++this.waiting;
    line.hold(() => this.#turn >= place);
  }
}

class JobPlay {
  readonly #trial: Job;
  readonly #stage: TrialStage;
  readonly #steps: JobSteps;
  readonly #holdMs: number;
  readonly #started: Started[] = [];
  #isTimedOut: (() => boolean) | undefined;

  constructor(trial: Job, stage: TrialStage) {
    this.#trial = trial;
    this.#stage = stage;
    this.#steps = new JobSteps(trial, stage);
    this.#holdMs = trial.holdMs ?? HOLD_MS + (trial.requestMs ?? 0);
  }

  /** The first request starts the job, and the second meets it. */
  async afterRequest(): Promise<JobObservation> {
    const [cause, other] = this.#trial.sent;
    const { settleMs } = this.#stage.tap.habits;
    const steps = this.#steps;
    const first = this.#start(cause as Sent);
    await until(() => first.isDone(), this.#holdMs + settleMs);
    // The request waits for its job, so nothing can come between the two.
    if (!first.isDone()) this.#isTimedOut = watchForTimeout(first);
    await until(() => steps.isHeld || steps.waiting > 0, this.#holdMs + settleMs);

    if (other !== undefined) await this.#meet(other);
    // The job of the other request, or the polling of the other instance, may come a whole period later.
    if (steps.isHeld) await sleep(settleMs);
    await steps.releaseInTurn(this.#holdMs);
    return this.#outcome();
  }

  async atTick(tick: Tick): Promise<JobObservation> {
    const { sent, waits, holdsJobAt, isAfter, isKilled, instances } = this.#trial;
    const [request] = sent;
    const steps = this.#steps;
    const dateMs = tick.dateMs ?? Date.now() + tick.fromMs;
    this.#stage.service.hosts.skipTo(landingFor(dateMs));
    this.#stage.emit({ type: 'races.watch', as: 'job' });

    // On a connection that both use, the job cannot wait without the request. Its timer does so instead.
    const comesFirst = request !== undefined && waits === undefined && holdsJobAt === undefined && isAfter !== true;
    if (comesFirst) await this.#meet(request);
    await this.#wake(() => (holdsJobAt === undefined ? steps.hasBegun : steps.isHeld));
    if (instances === 2) await until(() => steps.waiting > 1, SLACK_MS);
    if (request !== undefined && !comesFirst) await this.#meet(request);
    await steps.releaseInTurn(this.#holdMs);
    if (isKilled === true) await this.#killAndRunAgain(dateMs, tick);
    return this.#outcome();
  }

  /** Lets the long timers catch up, and gives the job its time. */
  async #wake(hasCome: () => boolean): Promise<void> {
    await wake(this.#stage, hasCome);
    this.#stage.hasMissed ||= !hasCome();
    await sleep(this.#holdMs);
  }

  async #killAndRunAgain(dateMs: number, tick: Tick): Promise<void> {
    const { service, tap } = this.#stage;
    const { worker } = this.#trial;
    const host = worker === undefined ? service.hosts.apps[0] : service.hosts.others[worker];
    for (const line of tap.lines) if (line.from === host?.name) line.abandon();
    host?.crash();
    tap.release();
    host?.restart();
    await service.hosts.restarted();
    await sleep(tap.habits.settleMs);
    for (const store of service.stores) store.expire?.();

    service.hosts.skipTo(landingAfterFailure(dateMs, tick));
    this.#steps.hasBegun = false;
    await this.#wake(() => this.#steps.hasBegun);
  }

  #start(sent: Sent): Started {
    const busyMs = (TURNS_MAX + 2) * this.#holdMs + TICK_WAIT_MS;
    const started = this.#stage.start(outlasting(busyMs, sent), aimOf(sent));
    this.#started.push(started);
    return started;
  }

  /** Lets a request run until it has ended, is held, or waits for the job. */
  async #meet(sent: Sent): Promise<void> {
    const { tap } = this.#stage;
    const started = this.#start(sent);
    await until(() => tap.isHit || (sent.holdAt === undefined && started.isDone()), this.#holdMs);
    this.#stage.hasMissed ||= sent.holdAt !== undefined && !tap.isHit;
    if (!started.isDone()) this.#isTimedOut = watchForTimeout(started);
  }

  async #outcome(): Promise<JobObservation> {
    const stage = this.#stage;
    const steps = this.#steps;
    stage.hasMissed ||= this.#trial.holdsJobAt !== undefined && !steps.isHeld;
    const hasTimedOut = this.#isTimedOut?.() === true;
    stage.tap.release();
    const results = await Promise.all(this.#started.map(({ result }) => result));
    await sleep(this.#holdMs);
    steps.end();
    const outcome = await stage.outcomeOf(results);
    const sent = steps.sent.map(({ signature, changesNothing = false }) => ({ signature, changesNothing }));
    const hasNoNextRun = this.#trial.isKilled === true && stage.hasMissed;
    return { ...outcome, sent, ...(hasTimedOut && { hasTimedOut }), ...(hasNoNextRun && { hasNoNextRun }) };
  }
}

export async function playJob(trial: Job, stage: TrialStage): Promise<Observation> {
  const { tick, worker, instances, sent } = trial;
  await stage.open({ ...trial, instances: worker === undefined ? instances : 1 });
  if (tick === undefined && sent.length === 0) return watch(stage);
  if (worker !== undefined && instances === 2) {
    stage.service.hosts.startCopy(worker);
    await stage.service.settle();
  }
  const play = new JobPlay(trial, stage);
  return tick === undefined ? play.afterRequest() : play.atTick(tick);
}
