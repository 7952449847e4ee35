/**
 * Checks the declared rules during a trial of any kind. In an ordinary run it only reads the stores, which leaves the trial as it is. Sending
 * requests or waiting would change it, so that happens in a further run of the same trial, which is made for one rule and judged only by it.
 */
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { actingFor, running } from '../../sim/guard/gate.js';
import { NotReadyError } from '../../simulation-api/sim.js';
import { keepsState } from '../cold-reasons.js';
import type { Message } from '../observation.js';
import type { TrialStage, TrialWatch } from '../service/stage.js';
import { HORIZONS_MS, passTime } from '../service/settling.js';
import { sleep } from '../service/waiting.js';
import { setupPointIn } from '../setup-points.js';
import type { Trial } from '../trial.js';
import type { Checked, Moment } from './checked.js';
import { isCachedInMemory, RuleClient } from './rule-client.js';
import { breachIn, isPromise, type RaceCheck, type RaceRule } from './rule.js';
import { readOnly, rowsOfQuery } from './stores.js';

/** Between the first checks of a run that waits. Most work is done by then, and no token has expired. */
const WAITS_MS: readonly number[] = [5_000, 60_000];
/** An async function that takes longer waits for something that never comes. */
const CHECK_MS_MAX = 600_000;

type Send = Parameters<Exclude<RaceCheck, string>>[0];

type Verdict = { readonly lines: readonly string[]; readonly hasThrown: boolean } | { readonly obstacle: string };

interface Watched {
  readonly rule: RaceRule;
  readonly checked: Checked;
}

const isAsync = (check: unknown): boolean => Object.prototype.toString.call(check) === '[object AsyncFunction]';
const isBroken = (verdict: Verdict): boolean => 'lines' in verdict && verdict.lines.length > 0;
const verdictOf = (result: unknown): Verdict => ({ lines: breachIn(result), hasThrown: false });
const verdictOfError = (error: unknown): Verdict =>
  error instanceof NotReadyError ? { obstacle: error.message } : { lines: [messageOf(error)], hasThrown: true };

async function inTime(result: unknown): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new UsageError(`the function did not return in ${CHECK_MS_MAX / 60_000} minutes`)), CHECK_MS_MAX);
  });
  return Promise.race([result, late]).finally(() => clearTimeout(timer));
}

export class RuleWatch implements TrialWatch {
  obstacle: string | undefined;
  readonly #stage: TrialStage;
  readonly #trial: Trial;
  readonly #watched: readonly Watched[];
  /** The name of the rule that this run is made for. */
  readonly #own: string | undefined;
  /** Between two callbacks no process runs, and a function would read the real clock. */
  readonly #ambient = running();
  /** What the app has sent for each check. */
  readonly #work: (readonly Message[])[] = [];
  #phase: 'not begun' | 'unsettled' | 'settled' | 'ended' = 'not begun';
  #begunMs = Date.now();
  #checkedSteps = 0;
  #sentRequests = 0;

  /** Throws UsageError if the trial is for a rule that the description lacks. */
  constructor(stage: TrialStage, trial: Trial) {
    const { rules = {} } = stage.service.definition;
    const own = trial.rule?.name;
    if (own !== undefined && !Object.hasOwn(rules, own))
      throw new UsageError(`the description has no rule '${own}' any more; run 'kelpie-dst races' again`);
    this.#stage = stage;
    this.#trial = trial;
    this.#own = own;
    this.#watched = Object.entries(rules)
      .filter(([name]) => name === (own ?? name))
      .map(([name, rule]) => ({ rule, checked: { name, when: rule.always === undefined ? 'settled' : 'always', checks: 0 } }));
  }

  /** The service has the data on which the trial begins. */
  async onOpened(): Promise<void> {
    this.#phase = 'unsettled';
    this.#begunMs = Date.now();
    this.#checkedSteps = this.#stage.tap.storeSteps;
    // A cache can only be stale if it was filled. In other trials, that would move the messages at which they hold or kill.
    const maySend = this.#trial.kind === 'serial';
    for (const one of this.#open('always')) await this.#check(one, 'at the start', maySend);
  }

  onRequest(): void {
    this.#sentRequests++;
    this.#phase = 'unsettled';
  }

  /** Call it between any two callbacks of the run. */
  onPause(): void {
    const { storeSteps } = this.#stage.tap;
    if (storeSteps === this.#checkedSteps || this.#phase === 'not begun' || this.#phase === 'ended') return;
    this.#checkedSteps = storeSteps;
    for (const one of this.#open('always')) this.#note(one, 'after a commit', this.#read(one));
  }

  /** Undefined if the trial can go on at once. While another request is open, its change may rightly be half visible. */
  onResponse(status: number): Promise<void> | undefined {
    const { tap } = this.#stage;
    const [own] = this.#own === undefined ? [] : this.#open('always');
    if (own?.checked.needsOwnRun !== true || status === 0 || tap.openRequests > 0 || tap.refusing.size > 0) return undefined;
    return this.#check(own, 'after a response', true);
  }

  async onSettled(): Promise<void> {
    if (this.#phase !== 'not begun') this.#phase = 'settled';
    if (this.#own !== undefined) await this.#restartStopped();
    for (const one of this.#open()) await this.#check(one, 'once settled', true);
  }

  /** Also checks the end of a trial that has read no state. */
  async end(): Promise<readonly Checked[]> {
    if (this.#phase === 'unsettled') {
      await this.#stage.service.settle();
      await this.onSettled();
    }
    this.#phase = 'ended';
    const [own] = this.#watched;
    if (own !== undefined && this.#work.length > 0) await this.#lookForCache(own);
    if (this.#work.length > 0) this.#stage.emit({ type: 'races.end' });
    return this.#watched.map(({ checked }) => checked);
  }

  #open(when?: Checked['when']): readonly Watched[] {
    return this.#watched.filter(({ checked }) => checked.breach === undefined && checked.when === (when ?? checked.when));
  }

  async #check(one: Watched, moment: Moment, maySend: boolean): Promise<void> {
    const sends = maySend && this.#own !== undefined;
    const evaluate = async (): Promise<Verdict | undefined> => this.#read(one) ?? (sends ? this.#askSteadily(one) : undefined);
    let verdict = await evaluate();
    const isMet = (): boolean => verdict === undefined || !isBroken(verdict);
    const isMetNow = async (): Promise<boolean> => {
      const later = isMet() ? undefined : await evaluate();
      if (later !== undefined && 'lines' in later) verdict = later;
      return isMet();
    };
    if (this.#trial.rule?.waits === true && one.checked.when === 'settled' && !isMet()) await this.#waitUntil(isMetNow);
    this.#note(one, moment, verdict);
  }

  async #waitUntil(isMet: () => Promise<boolean>): Promise<void> {
    for (const waitMs of WAITS_MS) {
      await sleep(waitMs);
      if (await isMet()) return;
    }
    await passTime(Math.max(...HORIZONS_MS), this.#stage.service.hosts, this.#stage.tap, isMet);
    await isMet();
  }

  #call({ rule }: Watched, send: Send, onUse: (host: string) => void = () => undefined): unknown {
    const { hosts, setup } = this.#stage.service;
    const stores = readOnly(hosts.others, onUse);
    const check = (rule.always ?? rule.settled) as RaceCheck;
    if (typeof check === 'string') return rowsOfQuery(check, rule, stores);
    const call = (): unknown => check(send, stores, setup);
    return this.#ambient === undefined ? call() : actingFor(this.#ambient, call);
  }

  /** Takes no time. Undefined if the rule is async. */
  #read(one: Watched): Verdict | undefined {
    const { rule, checked } = one;
    if (isAsync(rule.always ?? rule.settled)) checked.needsOwnRun = true;
    if (checked.needsOwnRun !== undefined) return undefined;
    let hasSent = false;
    const neverSend: Send = () => new Promise(() => void (hasSent = true));
    try {
      const result = this.#call(one, neverSend);
      if (!isPromise(result) && hasSent)
        throw new UsageError('the function does not wait for its request; make it async, and await send()');
      if (!isPromise(result)) return verdictOf(result);
      result.then(undefined, () => undefined);
      checked.needsOwnRun = true;
      return undefined;
    } catch (error) {
      return verdictOfError(error);
    }
  }

  async #ask(one: Watched, onUse?: (host: string) => void): Promise<Verdict> {
    const client = new RuleClient(this.#stage, this.#begunMs);
    const verdict = await (async () => verdictOf(await inTime(this.#call(one, client.send, onUse))))().catch(verdictOfError);
    this.#work.push(client.messages);
    return client.obstacle === undefined ? verdict : { obstacle: client.obstacle };
  }

  /**
   * A function reads in several steps, and a job may commit between them. A breach then counts only if it shows again. Undefined if the trial has
   * sent a request meanwhile.
   */
  async #askSteadily(one: Watched): Promise<Verdict | undefined> {
    const { commits } = this.#stage.tap;
    const before = new Map(commits);
    const sentBefore = this.#sentRequests;
    const used = new Set<string>();
    const first = await this.#ask(one, (host) => void used.add(host));
    const hasMoved = [...(used.size === 0 ? commits.keys() : used)].some((host) => commits.get(host) !== before.get(host));
    const verdict = isBroken(first) && hasMoved ? await this.#ask(one) : first;
    return sentBefore === this.#sentRequests ? verdict : undefined;
  }

  #note({ checked }: Watched, moment: Moment, verdict: Verdict | undefined): void {
    if (verdict === undefined) return;
    checked.obstacle = 'obstacle' in verdict ? verdict.obstacle : undefined;
    if ('obstacle' in verdict) return;
    if (isBroken(verdict) && this.#lacksSetup(checked)) return void (checked.obstacle = 'the trial lacks data of setUp');
    checked.checks++;
    if (!isBroken(verdict)) return;
    checked.breach = { moment, ...verdict };
    if (this.#own !== undefined) this.#stage.emit({ type: 'races.breach', rule: checked.name });
  }

  /** Some trials begin before the end of the setup. A rule counts there only after it has held. */
  #lacksSetup({ checks }: Checked): boolean {
    const { tap } = this.#stage;
    const isEarly = this.#phase === 'not begun' ? tap.habits.hasSetup === true : setupPointIn(this.#trial.before) !== undefined;
    return isEarly && checks === 0;
  }

  /** The platform would start a process again that the trial has ended, and that process may finish the work. */
  async #restartStopped(): Promise<void> {
    const { service, tap } = this.#stage;
    const programs = [...service.hosts.apps.slice(0, 1), ...[...tap.workers].flatMap((name) => service.hosts.others[name] ?? [])];
    const stopped = programs.filter(({ isUp }) => !isUp);
    for (const host of stopped) host.restart();
    if (stopped.length > 0) await service.recover();
  }

  /** Only stores are restored between warm trials, so what the requests of a rule leave in the app's memory would reach the next one. */
  async #lookForCache(one: Watched): Promise<void> {
    const earlier = [...this.#work];
    await this.#ask(one);
    const again = this.#work.at(-1) ?? [];
    if (earlier.some((first) => isCachedInMemory(first, again)))
      this.obstacle = keepsState(`it caches what the rule '${one.checked.name}' requests`);
  }
}
