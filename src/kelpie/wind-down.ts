/** How a stopping node finishes its work: the accepted calls, then `onDeactivate`, then the releases. Each step leaves time for the next. */
import type { Micros } from '../core/ports.js';
import { failure } from './calls/call.js';
import type { Dispatcher } from './calls/dispatcher.js';
import type { Intake } from './calls/intake.js';
import type { NodeService } from './node-service.js';
import type { Runtime } from './runtime.js';
import { ACTORS_PER_TRANSACTION_MAX } from './settings/limits.js';
import { shuttingDown } from './values/errors.js';

/** How many reserves before the time limit each step must end. */
const RESERVES = { work: 6, services: 5.5, calls: 4, commits: 3, hooks: 2, deactivations: 1.5, releases: 0.5 } as const;
/** A reserve is half of `storeMicros`, and at most the time limit divided by this. */
const RESERVES_IN_LIMIT_MIN = 10;

type Step = keyof typeof RESERVES;

export class WindDown {
  /** Accepted calls for which the time was too short. */
  abandoned = 0;
  readonly #runtime: Runtime;
  readonly #dispatcher: Dispatcher;
  readonly #endMicros: Micros;
  readonly #reserveMicros: Micros;

  /** @param limitMicros after this time from now, the process ends. */
  constructor(runtime: Runtime, dispatcher: Dispatcher, limitMicros = Number.POSITIVE_INFINITY) {
    this.#runtime = runtime;
    this.#dispatcher = dispatcher;
    this.#endMicros = runtime.platform.clock.monotonicMicros() + limitMicros;
    this.#reserveMicros = Math.min(runtime.config.storeMicros / 2, limitMicros / RESERVES_IN_LIMIT_MIN);
  }

  /** Each has a bound of its own, which may exceed the time limit. The node still accepts calls meanwhile, so they must leave time for those. */
  async drainServices(services: readonly Pick<NodeService, 'drain'>[]): Promise<void> {
    const drained = Promise.all(services.map((service) => service.drain?.(this.#endOf('work')) ?? Promise.resolve()));
    await this.#settlesWithin('services', Number.POSITIVE_INFINITY, drained);
  }

  async finishCalls(intake: Intake): Promise<void> {
    const { config, node } = this.#runtime;
    const dispatcher = this.#dispatcher;
    const drained = intake.close();
    if (await this.#settlesWithin('calls', config.drainMicros, drained)) return;
    dispatcher.isOutOfTime = true;
    // The code is stopped before its calls fail, so it cannot take that failure as final.
    const answer = failure(shuttingDown(node).toData());
    for (const activation of dispatcher.activations) this.abandoned += activation.abandon(answer);
    this.abandoned += dispatcher.abandon('forwarded');
    // Commits that are under way get their real answer.
    if (await this.#settlesWithin('commits', config.storeMicros, drained)) return;
    this.abandoned += dispatcher.abandon('all');
  }

  async stopServices(services: readonly Pick<NodeService, 'stop'>[]): Promise<void> {
    for (const service of services) await this.#settlesWithin('commits', Number.POSITIVE_INFINITY, Promise.resolve(service.stop?.()));
  }

  async deactivateActors(): Promise<void> {
    const { drainMicros, storeMicros } = this.#runtime.config;
    const dispatcher = this.#dispatcher;
    const hooksMicros = Math.max(drainMicros, Math.floor(storeMicros / 2));
    dispatcher.isOutOfTime = false;
    const isDone = await this.#settlesInBatches('hooks', hooksMicros, this.#deactivateInRounds(), () => dispatcher.activations.length);
    dispatcher.isOutOfTime = true;
    // Hooks may wait for each other, or for a node that does not respond.
    if (!isDone) this.abandoned += dispatcher.abandon('all');
    await this.#settlesWithin('deactivations', drainMicros + storeMicros - hooksMicros, this.#deactivateAll());
  }

  /** The next call of an actor that is left behind has to wait for a whole lease. */
  async awaitReleases(): Promise<void> {
    const { releases } = this.#dispatcher;
    await this.#settlesInBatches('releases', this.#runtime.config.storeMicros, releases.idle(), () => releases.size);
  }

  /** A hook may activate an actor whose own hook activates another, even in a cycle. */
  async #deactivateInRounds(): Promise<void> {
    const dispatcher = this.#dispatcher;
    for (let round = 0; round < this.#runtime.config.callDepth && dispatcher.activations.length > 0; round++) await this.#deactivateAll();
  }

  #deactivateAll(): Promise<unknown> {
    return Promise.allSettled(this.#dispatcher.activations.map((activation) => activation.deactivate('shutdown')));
  }

  /** Waits for this time again and again, as long as an actor gets through in it. Without a time limit, a whole batch must. */
  async #settlesInBatches(step: Step, micros: Micros, promise: Promise<unknown>, actorsLeft: () => number): Promise<boolean> {
    const progressMin = Number.isFinite(this.#endMicros) ? 1 : ACTORS_PER_TRANSACTION_MAX;
    for (;;) {
      const before = actorsLeft();
      if (await this.#settlesWithin(step, micros, promise)) return true;
      if (before - actorsLeft() < progressMin) return false;
    }
  }

  #endOf(step: Step): Micros {
    return Math.floor(this.#endMicros - RESERVES[step] * this.#reserveMicros);
  }

  /** Returns whether the promise settled within this time, and within that of the step. */
  #settlesWithin(step: Step, micros: Micros, promise: Promise<unknown>): Promise<boolean> {
    const { platform, deadlines } = this.#runtime;
    const until = Math.min(platform.clock.monotonicMicros() + micros, this.#endOf(step));
    return new Promise((resolve, reject) => {
      const deadline = Number.isFinite(until) ? deadlines.at(until, () => resolve(false)) : undefined;
      promise.finally(() => deadline?.clear()).then(() => resolve(true), reject);
    });
  }
}
