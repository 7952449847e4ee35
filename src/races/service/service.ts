/** The running service of one run: sets it up, sends it named requests and reads its state. */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { currentProcess } from '../../node/process/current-process.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { changesStore } from '../../wire/protocol.js';
import { cannotRestore, hasNoStore, writesFiles } from '../cold-reasons.js';
import { checkRequest, type RaceRequest, type RaceResponse, type RacesDefinition } from '../definition.js';
import { type Excuse, type Fact, type Period, sourcesOf } from '../facts.js';
import { requestNamed } from '../derived-requests.js';
import { type Answer, withHanded } from '../imported/handed-values.js';
import { withDigests } from '../judge/digests.js';
import { type NamedRequests, requestsOf } from '../named-requests.js';
import { consultedBy, type Message } from '../observation.js';
import { RequestData } from '../request-data.js';
import { readSource } from '../sources.js';
import { callFacts } from '../stores/calls/call-facts.js';
import type { Call } from '../stores/calls/calls.js';
import { isToStore } from '../stores/lookup.js';
import type { Store } from '../stores/store.js';
import { TOLERANCES } from '../tolerances/index.js';
import { withPollApart } from '../tolerances/polls.js';
import type { Sent } from '../trial.js';
import { AppFiles } from './app-files.js';
import { contentOf, type Exchange, type Received, send } from './client.js';
import { ServiceHosts, type Surroundings } from './hosts.js';
import { SignedRequests } from './signed-requests.js';
import type { Tap } from './tap.js';
import { sleep, until } from './waiting.js';

/** A service that never falls silent is read after so many times `settleMs`. */
export const SETTLES_MAX = 20;
const UNSURVEYED_MS_MAX = 2_000;
/** Between two requests of the setup. */
const SETUP_SETTLE_MS = 50;
/** Above the usual lock timeouts, such as the 50 s of MySQL. */
const LOCK_WAIT_MS_MAX = 60_000;
const BRIEF_MS_MAX = 45_000;
const UNUSED_MS_MAX = 5_000;
const RESPONSE_LENGTH_MAX = 400;

/**
 * The data that a setup leaves in the stores, so that later runs can skip it. The memory of the app is not part of it: a run from a snapshot is
 * the same as one in which the app restarted after the setup.
 */
export interface Snapshot {
  /** What `setUp` has returned. */
  readonly setup: unknown;
  /** By the name of the host. */
  readonly stores: ReadonlyMap<string, unknown>;
  readonly images: ReadonlyMap<string, unknown>;
  /** When it was taken, from the start of the run. Runs begin no earlier, so that its timestamps are in their past. */
  readonly atMs: number;
}

const isPlainData = (value: unknown): boolean => value === undefined || isDeepStrictEqual(JSON.parse(JSON.stringify(value)), value);

/** Whether a tolerance may hide a path without having seen it vary. */
function exemptIn({ ignore = [], bestEffort = [] }: RacesDefinition): (path: string) => boolean {
  const masks = TOLERANCES.flatMap(
    (tolerance) => tolerance.masks?.({ volatile: [], names: [], ignored: [...ignore, ...bestEffort] }) ?? [],
  );
  return (path) => masks.some((mask) => mask({ path, value: null, item: null }));
}

export class Service {
  readonly definition: RacesDefinition;
  readonly hosts: ServiceHosts;
  readonly tap: Tap;
  readonly data: RequestData;
  readonly rejectedInSetup: string[] = [];
  /** Of each request of the setup. */
  readonly setupMessages: (readonly Message[])[] = [];
  named: NamedRequests = { requests: new Map(), facts: [], unusable: [], needs: new Map() };
  /** What the states of this trial leave out. */
  readonly excuses: Excuse[] = [];
  /** Whether a wait has ended before the service fell silent. */
  wasCutShort = false;
  /** It replaces the setup. */
  readonly snapshot: Snapshot | undefined;
  /** Why no snapshot can replace the setup. */
  againstSnapshot: string | undefined;
  /** Whether its programs have used a store while they started. */
  hasMigrated = false;
  writesAtStart = false;
  #saved: Snapshot['stores'] | undefined;
  /** The data at `habits.setupPoint`. */
  #earlier: Snapshot['stores'] | undefined;
  /** What the stores had once the files of `habits.data` were loaded, by that name. */
  readonly #loaded = new Map<string | undefined, Snapshot['stores'] | undefined>();
  /** The responses to the requests of `habits.after` in this trial. */
  readonly #answers = new Map<string, readonly Answer[]>();
  #setup: unknown;
  #requests: SignedRequests | undefined;
  readonly #files: AppFiles;
  /** The last large response at each path. Most trials get the same one again. */
  readonly #digested = new Map<string, { readonly source: string; readonly random: readonly string[]; readonly compared: JsonValue }>();
  readonly #isExempt: (path: string) => boolean;
  #setupPeriod: Period = { fromMs: 0, toMs: 0 };
  #sinceMs = Date.now();
  readonly #directory: string;
  readonly #runBeganMs = Date.now();

  constructor(definition: RacesDefinition, surroundings: Surroundings, snapshot: Snapshot | undefined) {
    this.snapshot = snapshot;
    this.definition = definition;
    this.hosts = new ServiceHosts(definition, surroundings);
    this.tap = surroundings.tap;
    this.#directory = surroundings.directory;
    this.data = new RequestData(definition, this.#directory, this.hosts.stores);
    this.#files = new AppFiles(this.tap.processes, definition.ignore ?? []);
    this.#isExempt = exemptIn(definition);
  }

  get stores(): readonly Store[] {
    return [...this.hosts.stores.values()];
  }

  /** What `setUp` has returned. */
  get setup(): unknown {
    return this.#setup;
  }

  /** Why the next trial cannot begin in this run. */
  get obstacle(): string | undefined {
    if (this.stores.length === 0) return hasNoStore(sourcesOf(this.#files.facts()));
    if (this.#saved === undefined) return cannotRestore(this.stores.flatMap((store) => store.unsaved?.() ?? []));
    const changed = this.#files.changed();
    return changed.length === 0 ? undefined : writesFiles('the app', changed);
  }

  /** Starts it, or puts back the data that it had after its start. Throws UsageError if it does not start, or the setup fails. */
  async begin(instances: number): Promise<void> {
    this.#sinceMs = Date.now();
    if (this.hosts.apps.length === 0) await this.#start(instances);
    else {
      await this.#scaleTo(instances);
      await this.#restore(this.#loaded.get(this.tap.habits.data));
    }
    this.tap.forgetCalls();
    this.#requests?.beginTrial();
    this.#answers.clear();
  }

  /** Saves the data after the setup, for the next trials of this run. Returns it as a snapshot for other runs, unless it cannot replace the setup. */
  save(): Snapshot | undefined {
    const hosts = [...this.hosts.stores];
    const stores = this.#data();
    if (stores === undefined) return undefined;
    this.#saved = stores;
    if (this.againstSnapshot !== undefined) return undefined;
    const images = new Map(this.hasMigrated ? hosts.map(([name, store]) => [name, store.image?.()]) : []);
    return { setup: this.#setup, stores, images, atMs: Date.now() - this.#runBeganMs };
  }

  /** Loads the files of `habits.data`, unless `begin` has put their data back. Throws UsageError. */
  async useData(): Promise<void> {
    const { data } = this.tap.habits;
    if (data === undefined || this.#loaded.has(data)) return;
    await this.untilUnused();
    this.data.load(data);
    // Jobs may find work in it, which must not fall into a trial.
    await this.settle();
    await this.untilUnused();
    this.tap.forgetCalls();
    this.#loaded.set(data, this.#data());
  }

  /** Sends the requests of `habits.after`. */
  async sendEarlier(): Promise<void> {
    const { after = [] } = this.tap.habits;
    for (const [at, name] of after.entries()) {
      const response = await this.send({ name }).response;
      this.#answers.set(name, [...(this.#answers.get(name) ?? []), response]);
      await (at < after.length - 1 ? this.settleBriefly() : this.settle());
    }
  }

  /** Undoes the end of the setup, from `habits.setupPoint` on. */
  rewind(): Promise<void> {
    return this.#restore(this.#earlier);
  }

  send({ name, isSecond, isSpoiled, ...manner }: Sent): Exchange {
    const request = requestNamed(name, (described) => this.attemptOf(described));
    if (request === undefined) throw new UsageError(`the description has no request '${name}' any more; run 'kelpie-dst races' again`);
    const [method, path] = request;
    return send(this.hosts.urlOf(isSecond === true ? 1 : 0), isSpoiled === true ? [method, path, {}] : request, manner);
  }

  /** Undefined if the description has no such request. */
  attemptOf(name: string): RaceRequest | undefined {
    const request = this.#requests?.attemptOf(name);
    return request && withHanded(request, this.named.needs.get(name)?.links ?? [], this.#answers);
  }

  /** What is compared of a response. @param path that of its body */
  comparedOf(response: Received, path: string): JsonValue {
    const { source } = response;
    const random = this.tap.habits.randomInDigests ?? [];
    const known = this.#digested.get(path);
    if (source !== undefined && known?.source === source && isDeepStrictEqual(known.random, random)) return known.compared;
    const compared = withDigests(contentOf(response, this.tap.apps), path, { isExempt: this.#isExempt, random });
    if (source !== undefined) this.#digested.set(path, { source, random, compared });
    return compared;
  }

  /** Sends a request of another host again. */
  deliver({ method, path, headers, body }: Call): Promise<RaceResponse> {
    const own = [...headers].filter(([name]) => !/^(?:connection|content-length|content-encoding|transfer-encoding)$/.test(name));
    return send(new URL('/', this.hosts.urlOf(0)), [method, path, body, Object.fromEntries(own)]).response;
  }

  /** Waits until the work that follows a response has ended. */
  async settle(settleMs = this.tap.habits.settleMs): Promise<void> {
    const begunMs = performance.now();
    // Before the survey, polling looks like work that never ends.
    const limitMs = this.tap.habits.isBeforeSurvey === true ? Math.min(SETTLES_MAX * settleMs, UNSURVEYED_MS_MAX) : SETTLES_MAX * settleMs;
    for (;;) {
      const leftMs = Math.max(begunMs, this.tap.activeAtMs) + settleMs - performance.now();
      if (leftMs <= 0) return this.#afterLockWait(settleMs);
      if (performance.now() - begunMs > limitMs) return void (this.wasCutShort = true);
      await sleep(Math.ceil(leftMs));
    }
  }

  /** Between the repetitions that lead to a limit. So many waits of minutes would outlast a run. */
  settleBriefly(): Promise<void> {
    return this.settle(Math.min(this.tap.habits.settleMs, BRIEF_MS_MAX));
  }

  /** Waits for the end of a transaction of background work, where a store needs that. */
  async untilUnused(): Promise<void> {
    await until(() => !this.stores.some((store) => store.isInUse?.() === true), UNUSED_MS_MAX);
  }

  /** Waits until the first instance listens again, after a kill. */
  async recover(): Promise<void> {
    await this.hosts.restarted();
    await this.settle();
    const expired = this.stores.flatMap((store) => store.expire?.() ?? []);
    this.excuses.push(...expired.map((what) => ({ what, why: 'it exists only during a request, and expires after a kill' })));
  }

  /** Restarts a worker, or else the first instance. */
  async restart(worker: string | undefined): Promise<void> {
    const host = worker === undefined ? this.hosts.apps[0] : this.hosts.others[worker];
    await host?.stop();
    host?.restart();
    await this.recover();
  }

  /** @param reads the requests whose responses are part of it */
  async state(reads = this.tap.habits.reads): Promise<readonly Fact[]> {
    const { facts, excuses } = this.#stored();
    this.excuses.push(...excuses);
    // Last, since they may fill caches.
    this.tap.begin();
    for (const name of reads) facts.push(await this.#read(name));
    return this.#withSpan(facts);
  }

  /** The state at this very moment, and so without responses. */
  glance(): readonly Fact[] {
    return this.#withSpan(this.#stored().facts);
  }

  #stored(): { readonly facts: Fact[]; readonly excuses: readonly Excuse[] } {
    const { tap } = this;
    const calls = callFacts(tap.calls());
    const excusesOf = (file: string): readonly Excuse[] => TOLERANCES.flatMap((tolerance) => tolerance.omitsFile?.(file, tap.habits) ?? []);
    const files = this.#files.facts();
    const kept = files.filter(([source]) => excusesOf(source).length === 0);
    return {
      facts: [...this.stores.flatMap((store) => store.facts()), ...kept, ...calls.facts].map((fact) =>
        withPollApart(fact, tap.habits.polls),
      ),
      excuses: [...calls.excuses, ...sourcesOf(files).flatMap(excusesOf)],
    };
  }

  #withSpan(facts: readonly Fact[]): readonly Fact[] {
    const span = { fromMs: this.#sinceMs, toMs: Date.now(), setup: this.#setupPeriod };
    return facts.map(([source, value, traits]) => [source, value, { ...traits, span }]);
  }

  /** A statement that waits for a lock is silent, but its work goes on afterwards. */
  async #afterLockWait(settleMs: number): Promise<void> {
    if (!this.tap.isWaitingForLock) return;
    await until(() => !this.tap.isWaitingForLock, LOCK_WAIT_MS_MAX);
    await sleep(settleMs);
  }

  async #read(name: string): Promise<Fact> {
    const messages = this.tap.begin();
    const response = await this.send({ name }).response;
    return [
      readSource(name),
      { status: response.status, body: this.comparedOf(response, `${readSource(name)}.body`) },
      { uses: [...consultedBy(messages)] },
    ];
  }

  async #start(instances: number): Promise<void> {
    const { snapshot } = this;
    const startsOnData = snapshot !== undefined && this.tap.habits.startsOnData === true;
    this.#saved = snapshot?.stores;
    await this.hosts.startOthers(startsOnData ? snapshot.images : undefined);
    if (startsOnData) await this.#restore();
    const messages = this.tap.begin();
    await this.#startApps(instances);
    this.writesAtStart = messages.some((message) => isToStore(message) && changesStore(message) && message.changesNothing !== true);
    this.#files.mark();
    this.hasMigrated = this.tap.hasUsedStore;

    this.#setup = snapshot === undefined ? await this.#setUp() : structuredClone(snapshot.setup);
    await this.#warmUp();
    // The start may have changed the data.
    await this.#restore();
    const evaluate = (): NamedRequests => requestsOf(this.definition, this.#setup, this.#directory, this.hosts.urlOf(0));
    this.named = evaluate();
    this.#requests = new SignedRequests(
      this.named.requests,
      () => evaluate().requests,
      (caveat) => currentProcess('races').caveat(caveat),
    );
    await this.settle();

    this.#setupPeriod = { fromMs: snapshot === undefined ? this.#sinceMs : this.#runBeganMs, toMs: Date.now() };
    const written = this.#files.changed();
    if (written.length > 0) this.againstSnapshot = writesFiles('the setup', written);
    this.#files.mark();
    if (!isPlainData(this.#setup)) this.againstSnapshot = "'setUp' returns something that is not JSON";
  }

  async #startApps(instances: number): Promise<void> {
    // In turn, because an app may migrate its database when it starts.
    while (this.hosts.running < instances) await this.hosts.startApp();
    await this.settle();
  }

  /** Between warm trials. A second instance that works by itself must not run during a trial on one. */
  async #scaleTo(instances: number): Promise<void> {
    const { background, warmUpMs } = this.tap.habits;
    if (instances === 1 && (background.length > 0 || warmUpMs !== undefined)) await this.hosts.stopSecond();
    this.#files.unused = this.tap.apps.slice(instances);
    if (instances <= this.hosts.running) return;
    // A start may read the data into memory.
    await this.#restore();
    await this.#startApps(instances);
    await this.#warmUp();
    this.#files.mark(this.tap.apps.slice(1));
  }

  async #warmUp(): Promise<void> {
    const { warmUpMs } = this.tap.habits;
    if (warmUpMs !== undefined) await sleep(warmUpMs);
  }

  /** Undefined if a store cannot save it. */
  #data(): Snapshot['stores'] | undefined {
    const stores = new Map([...this.hosts.stores].map(([name, store]) => [name, store.save()]));
    return [...stores.values()].includes(undefined) ? undefined : stores;
  }

  async #restore(data = this.#saved): Promise<void> {
    await this.untilUnused();
    for (const [name, saved] of data ?? []) this.hosts.stores.get(name)?.restore(saved);
  }

  async #setUp(): Promise<unknown> {
    const { setUp = [] } = this.definition;
    // A function can look at the status itself.
    const firstFailure = typeof setUp === 'function' ? 500 : 400;
    let last = '';
    const sendOne = async (request: RaceRequest): Promise<RaceResponse> => {
      if (this.setupMessages.push(this.tap.begin()) === this.tap.habits.setupPoint) this.#earlier = this.#data();
      const response = await send(this.hosts.urlOf(0), checkRequest('a request of setUp', request), { isCompared: false }).response;
      last = `${request[0]} ${request[1]} -> ${response.status} ${JSON.stringify(response.body)}`.slice(0, RESPONSE_LENGTH_MAX);
      if (response.status === 0 || response.status >= firstFailure) throw new Error('a request has failed');
      if (response.status >= 400) this.rejectedInSetup.push(last);
      await this.settle(SETUP_SETTLE_MS);
      return response;
    };
    try {
      let setup: unknown;
      if (typeof setUp === 'function') setup = await setUp(sendOne, this.hosts.others);
      else for (const request of setUp) await sendOne(request);
      return setup;
    } catch (error) {
      const details = last === '' ? [] : [`Its last request: ${last}`, ...this.hosts.portAdvice];
      throw new UsageError([`setUp has failed: ${messageOf(error)}`, ...details].join('\n'));
    }
  }
}
