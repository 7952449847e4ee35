/** Plays a trial of a job. */
import type { Observation } from '../../observation.js';
import { outlasting } from '../../service/client.js';
import type { Started, TrialStage } from '../../service/stage.js';
import { sleep, until } from '../../service/waiting.js';
import type { Sent } from '../../trial.js';
import { aimOf, watchForTimeout } from '../concurrent/play.js';
import { landingAfterFailure, landingFor, SLACK_MS, TICK_WAIT_MS, wake } from './dates.js';
import { JobSteps, TURNS_MAX } from './job-steps.js';
import { heldStepOf, isWatch, type Job, type JobMode, type JobObservation, modeOf, type Tick } from './job-trial.js';
import { watch } from './watch.js';

class JobPlay {
  readonly #trial: Job;
  readonly #mode: JobMode;
  readonly #stage: TrialStage;
  readonly #steps: JobSteps;
  readonly #holdMs: number;
  readonly #started: Started[] = [];
  #isTimedOut: (() => boolean) | undefined;

  constructor(trial: Job, stage: TrialStage) {
    this.#trial = trial;
    this.#mode = modeOf(trial);
    this.#stage = stage;
    this.#steps = new JobSteps(trial, stage.tap);
    this.#holdMs = trial.holdMs ?? 0;
  }

  async play(): Promise<JobObservation> {
    const { cause } = this.#mode;
    await (cause.kind === 'date' ? this.#atDate(cause.tick) : this.#afterRequest(cause.sent));
    return this.#outcome();
  }

  async #afterRequest(cause: Sent): Promise<void> {
    const { rival } = this.#mode;
    const { settleMs } = this.#stage.tap.habits;
    const steps = this.#steps;
    const first = this.#start(cause);
    await until(() => first.isDone(), this.#holdMs + settleMs);
    // An export that responds only when its job has finished is still open, and may time out while the job is held.
    if (!first.isDone()) this.#isTimedOut = watchForTimeout(first);
    await until(() => steps.isHeld || steps.queued > 0, this.#holdMs + settleMs);

    if (rival !== undefined) await this.#meet(rival);
    // The job of the rival, or the polling of the other instance, may come a whole period later.
    if (steps.isHeld) await sleep(settleMs);
    await steps.releaseInTurn(this.#holdMs);
  }

  async #atDate(tick: Tick): Promise<void> {
    const { order, rival } = this.#mode;
    const { waits, instances } = this.#trial;
    const steps = this.#steps;
    const dateMs = tick.dateMs ?? Date.now() + tick.fromMs;
    this.#stage.service.hosts.skipTo(landingFor(dateMs));
    this.#stage.emit({ type: 'races.watch', as: 'job' });

    // If the job and the request share one connection to Redis, a job that waits there blocks the request. So the request comes before the timer.
    const precedesTimer = order.kind === 'request-first' && waits === undefined;
    if (rival !== undefined && precedesTimer) await this.#meet(rival);
    await this.#wake(() => (heldStepOf(order) === undefined ? steps.hasBegun : steps.isHeld));
    if (instances === 2) await until(() => steps.queued > 1, SLACK_MS);
    if (rival !== undefined && !precedesTimer) await this.#meet(rival);
    await steps.releaseInTurn(this.#holdMs);
    if (order.kind === 'kill') await this.#killAndRunAgain(dateMs, tick);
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
    // A crash alone closes no connection, and PostgreSQL would keep the job's row locks for two hours.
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
    const { order } = this.#mode;
    const stage = this.#stage;
    const steps = this.#steps;
    stage.hasMissed ||= heldStepOf(order) !== undefined && !steps.isHeld;
    const hasTimedOut = this.#isTimedOut?.() === true;
    stage.tap.release();
    const results = await Promise.all(this.#started.map(({ result }) => result));
    await sleep(this.#holdMs);
    steps.end();

    const outcome = await stage.outcomeOf(results);
    const sent = steps.sent.map(({ signature, changesNothing = false }) => ({ signature, changesNothing }));
    const hasNoNextRun = order.kind === 'kill' && stage.hasMissed;
    return { ...outcome, sent, ...(hasTimedOut && { hasTimedOut }), ...(hasNoNextRun && { hasNoNextRun }) };
  }
}

export async function playJob(trial: Job, stage: TrialStage): Promise<Observation> {
  const { worker, instances } = trial;
  await stage.open({ ...trial, instances: worker === undefined ? instances : 1 });
  if (isWatch(trial)) return watch(stage);
  if (worker !== undefined && instances === 2) {
    stage.service.hosts.startCopy(worker);
    await stage.service.settle();
  }
  return new JobPlay(trial, stage).play();
}
