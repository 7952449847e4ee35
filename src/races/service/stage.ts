/** What a trial plays on: the running service, and the steps that all kinds of trial share. */
import type { Clock, Platform, ProgramEvent, Random, Tracer } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import { currentProcess } from '../../node/process/current-process.js';
import { FIRST_RANGE } from '../id-ranges.js';
import { failsByProtocol, isSuccess, matchesBody } from '../judge/statuses.js';
import type { Outcome, Result } from '../observation.js';
import { requestsAmong, setupPointIn } from '../setup-points.js';
import { responseSource, routeOf } from '../sources.js';
import { callFacts, repliesIn } from '../stores/calls/call-facts.js';
import type { Sent, Trial } from '../trial.js';
import { setsCookie } from './client.js';
import type { Service } from './service.js';
import { passTime } from './settling.js';
import type { Aim, Tap } from './tap.js';
import { sleep } from './waiting.js';
import type { RaceResponse } from '../race-request.js';
import { looksLikeRejection } from './apparent-rejection.js';

/** Runs differ by a random wait, so that whatever depends on the time shows as volatile. */
const SHIFT_MS_MAX = 2_000;
const START_SHIFT_MS_MAX = 4 * SHIFT_MS_MAX;
/** How much earlier or later a timer of the service may fire in a trial with another seed. */
export const SHIFTS_MS_MAX = START_SHIFT_MS_MAX + SHIFT_MS_MAX;
/** Runs also differ in what is derived from an id, such as an invoice number. A killed request may use up an id. */
const ID_SHIFT_MAX = 1_000;

export type RacesEvent =
  | { readonly type: 'races.send'; readonly name: string; readonly isRetry: boolean }
  | { readonly type: 'races.hold'; readonly name: string; readonly message: string }
  /** What programs do from now on belongs to the trial, even without a request. */
  | { readonly type: 'races.watch'; readonly as?: string }
  | { readonly type: 'races.release' }
  /** `text` is a sentence about a dependency. */
  | { readonly type: 'races.disturb'; readonly text: string }
  | { readonly type: 'races.breach'; readonly rule: string }
  | { readonly type: 'races.end' };

/** Learns the moments of a trial of any kind. The declared rules are checked through it. */
export interface TrialWatch {
  /** Why no trial can follow in this service. */
  readonly obstacle: string | undefined;
  onOpened(): Promise<void>;
  onRequest(): void;
  onPause(): void;
  onResponse(status: number): Promise<void> | undefined;
  onSettled(): Promise<void>;
}

export interface Started {
  readonly result: Promise<Result>;
  isDone(): boolean;
  disconnect(): void;
}

const assumedRedelivery = (provider: string): Caveat => ({
  id: `races/redelivered/${provider}`,
  text: `The app rejected a webhook of ${provider}, and accepted it when races delivered it again. Stripe does that, and GitHub does not. Say which applies, with 'redelivers: { ${JSON.stringify(provider)}: true }' or false in the description.`,
});

const UNDECLARED_REJECTION: Caveat = {
  id: 'races/undeclared-rejection',
  text: "A response with a status below 400 looks like a rejection, and counts as a success. Declare such bodies, as in 'rejections: [{ ok: false }]', or set 'rejections: []'.",
};

export class TrialStage {
  readonly service: Service;
  readonly tap: Tap;
  /** From the first request of the trial until its work has ended. */
  isRacing = false;
  /** Whether the app has not sent a message at which the trial was to hold or interrupt it. */
  hasMissed = false;
  /** Whether the service no longer works as before, so that no trial can follow in it. */
  isSpent = false;
  /** Whether a dependency has misbehaved in this trial. */
  isDisturbed = false;
  /** Of this trial, if the description has rules. */
  rules: TrialWatch | undefined;
  /** When the trial found the data of the setup in place. */
  openedMs = 0;
  /** That of the trial. */
  settlesMs: number | undefined;
  readonly #tracer: Tracer;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #ids: Random;

  constructor(service: Service, { tracer, clock, random }: Platform) {
    this.service = service;
    this.tap = service.tap;
    this.#tracer = tracer;
    this.#clock = clock;
    this.#random = random.fork('races');
    this.#ids = this.#random.fork('ids');
  }

  emit(event: RacesEvent & ProgramEvent): void {
    this.isDisturbed ||= event.type === 'races.disturb';
    this.#tracer.emit(event);
  }

  /** Brings the service to the state after its setup. */
  async begin(instances: number): Promise<void> {
    const { hosts, snapshot } = this.service;
    if (hosts.apps.length === 0)
      await sleep(Math.ceil(snapshot?.atMs ?? 0) + (this.tap.habits.lateMs ?? 0) + this.#random.int(START_SHIFT_MS_MAX));
    await this.service.begin(instances);
  }

  /** Brings the service to the moment at which the trial begins. Throws UsageError if it does not start, or its setup fails. */
  async open({ instances, before }: Trial): Promise<void> {
    const { service } = this;
    this.hasMissed = false;
    this.isDisturbed = false;
    await this.begin(instances);
    if (setupPointIn(before) !== undefined) await service.rewind();
    await service.useData();
    this.openedMs = performance.now();
    this.tap.strayWrites.clear();

    await service.untilUnused();
    const firstId = FIRST_RANGE + this.#ids.int(ID_SHIFT_MAX);
    for (const store of service.stores) store.prepare?.(this.tap.habits, firstId);
    await service.sendEarlier();
    for (const [at, name] of requestsAmong(before).entries()) {
      await service.send({ name }).response;
      await (at < requestsAmong(before).length - 1 ? service.settleBriefly() : service.settle());
    }
    await sleep(this.#random.int(SHIFT_MS_MAX));
    if (this.rules !== undefined) await this.rules.onOpened();
    this.tap.reset();
    this.isRacing = true;
  }

  /** Waits until so long after the beginning of the next millisecond. */
  untilPhase(micros: number): Promise<void> {
    return this.#clock.sleep(1_000 - (this.#clock.wallMicros() % 1_000) + micros);
  }

  start(sent: Sent, aim?: Aim): Started {
    this.emit({ type: 'races.send', name: sent.name, isRetry: false });
    return this.#send(sent, aim);
  }

  retry(sent: Sent): Promise<Result> {
    this.emit({ type: 'races.send', name: sent.name, isRetry: true });
    return this.#send(sent, undefined).result;
  }

  /**
   * Delivers a rejected webhook again, unless the description says that its provider does not.
   * @param provider the name of a host or an event
   */
  async redeliver(provider: string, deliver: () => Promise<{ readonly status: number }>): Promise<void> {
    const { redelivers = {} } = this.service.definition;
    if (redelivers[provider] === false) return;
    const response = await deliver();
    if (isSuccess(response) && redelivers[provider] !== true) currentProcess('races').caveat(assumedRedelivery(provider));
  }

  /** Waits for the work of the requests so far. With `settlesMs`, timers, retries and periodic jobs have their turn too. */
  async untilSettled(): Promise<void> {
    // A skip lets overdue timers fire in turn, which would undo a race between the timers of two requests.
    await this.service.settle();
    if (this.settlesMs === undefined) return;
    await passTime(this.settlesMs, this.service.hosts, this.tap);
    await this.service.settle();
  }

  /** Reads the state once the service has settled. */
  async outcomeOf(results: readonly Result[], reads = this.tap.habits.reads): Promise<Outcome> {
    await this.untilSettled();
    // Most providers deliver these again, even if their fakes do not.
    for (const callback of this.tap.callbacks.rejected()) {
      await this.redeliver(callback.sender, () => this.service.deliver(callback));
      await this.service.settle();
    }
    if (this.rules !== undefined) await this.rules.onSettled();
    const callbacks = this.tap.callbacks.all().map(({ method, path, atMs }) => ({ route: routeOf(method, path), atMs }));
    const { logins, spent } = callFacts(this.tap.calls());
    this.isRacing = false;
    this.emit({ type: 'races.end' });
    const state = await this.service.state(reads);
    return { results, callbacks, logins, spent, state, replies: repliesIn(this.tap.calls()), excuses: this.service.excuses.splice(0) };
  }

  #meaningOf(response: RaceResponse): Pick<Result, 'failsInBody'> {
    const { body } = response;
    const { rejections } = this.service.definition;
    if (rejections?.some((pattern) => matchesBody(body, pattern)) === true) return { failsInBody: true };
    const failsInBody = failsByProtocol(body);
    if (!failsInBody && rejections === undefined && isSuccess(response) && looksLikeRejection(body))
      currentProcess('races').caveat(UNDECLARED_REJECTION);
    return { failsInBody };
  }

  #send(sent: Sent, aim: Aim | undefined): Started {
    const { tap } = this;
    const messages = tap.begin(aim);
    const begunMs = performance.now();
    const exchange = this.service.send(sent);
    let isDone = false;
    tap.openRequests++;
    this.rules?.onRequest();
    const result = exchange.response.then((response): Result | Promise<Result> => {
      isDone = true;
      tap.openRequests--;
      const body = this.service.comparedOf(response, responseSource(sent.name));
      const durationMs = performance.now() - begunMs;
      const cookie = setsCookie(response) && { setsCookie: true as const };
      const own = { name: sent.name, status: response.status, body, durationMs, messages, ...cookie, ...this.#meaningOf(response) };
      return this.rules?.onResponse(response.status)?.then(() => own) ?? own;
    });
    return { result, isDone: () => isDone, disconnect: () => exchange.disconnect() };
  }
}
