/** The running service of one run: sets it up, sends it named requests and reads its state. */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { checkRequest, type RaceRequest, type RaceResponse, type RacesDefinition } from '../definition.js';
import type { Fact } from '../facts.js';
import { matcherOf } from '../judge/comparer.js';
import { type NamedRequests, requestsOf } from '../named-requests.js';
import { LOG_FILES, readSource } from '../sources.js';
import { callFacts } from '../stores/calls/call-facts.js';
import { fileFacts } from '../stores/files.js';
import type { Store } from '../stores/store.js';
import type { Sent } from '../trial.js';
import { contentOf, type Exchange, send } from './client.js';
import { ServiceHosts, type Surroundings } from './hosts.js';
import type { Tap } from './tap.js';
import { sleep } from './waiting.js';

/** A service that never falls silent is read after so many times `settleMs`. */
const SETTLES_MAX = 20;
/** Between two requests of the setup. */
const SETUP_SETTLE_MS = 50;
const RESPONSE_LENGTH_MAX = 400;
const isLog = matcherOf(LOG_FILES);

/**
 * The data that a setup leaves in the stores, so that later runs can skip it. The memory of the app is not part of it: a run from a snapshot is
 * the same as one in which the app restarted after the setup.
 */
export interface Snapshot {
  /** What `setUp` has returned. */
  readonly setup: unknown;
  /** By the name of the host. */
  readonly stores: ReadonlyMap<string, unknown>;
  /** When it was taken, from the start of the run. Runs begin no earlier, so that its timestamps are in their past. */
  readonly atMs: number;
}

/** Replaces the setup, or takes the snapshot that the setup leaves. */
export type SnapshotUse = Snapshot | ((snapshot: Snapshot) => void) | undefined;

const isPlainData = (value: unknown): boolean => value === undefined || isDeepStrictEqual(JSON.parse(JSON.stringify(value)), value);

export class Service {
  readonly definition: RacesDefinition;
  readonly hosts: ServiceHosts;
  readonly tap: Tap;
  readonly rejectedInSetup: string[] = [];
  named: NamedRequests = { requests: new Map(), facts: [], unusable: [] };
  readonly #directory: string;
  readonly #runBeganMs = Date.now();

  constructor(definition: RacesDefinition, surroundings: Surroundings) {
    this.definition = definition;
    this.hosts = new ServiceHosts(definition, surroundings);
    this.tap = surroundings.tap;
    this.#directory = surroundings.directory;
  }

  get stores(): readonly Store[] {
    return [...this.hosts.stores.values()];
  }

  /** Throws UsageError if it does not start, or the setup fails. */
  async start(instances: number, snapshot: SnapshotUse): Promise<void> {
    await this.hosts.startOthers();
    // In turn, because an app may migrate its database when it starts.
    while (this.hosts.apps.length < instances) await this.hosts.startApp();
    await this.settle();

    const setup = await this.#reachSetup(snapshot);
    this.named = requestsOf(this.definition, setup, this.#directory, this.hosts.urlOf(0));
    await this.settle();
  }

  send({ name, isSecond }: Sent): Exchange {
    const request = this.named.requests.get(name);
    if (request === undefined) throw new UsageError(`the description has no request '${name}' any more; run 'kelpie-dst races' again`);
    return send(this.hosts.urlOf(isSecond === true ? 1 : 0), request);
  }

  /** Waits until the work that follows a response has ended. */
  async settle(settleMs = this.tap.habits.settleMs): Promise<void> {
    const begunMs = performance.now();
    for (;;) {
      const leftMs = Math.max(begunMs, this.tap.activeAtMs) + settleMs - performance.now();
      if (leftMs <= 0 || performance.now() - begunMs > SETTLES_MAX * settleMs) return;
      await sleep(Math.ceil(leftMs));
    }
  }

  /** Waits until the first instance listens again, after a kill. */
  async recover(): Promise<void> {
    await this.hosts.restarted();
    await this.settle();
    for (const store of this.stores) store.expire?.();
  }

  /** Restarts a worker, or else the first instance. */
  async restart(worker: string | undefined): Promise<void> {
    const host = worker === undefined ? this.hosts.apps[0] : this.hosts.others[worker];
    await host?.stop();
    host?.restart();
    await this.recover();
  }

  async state(): Promise<readonly Fact[]> {
    const { tap } = this;
    const files = this.#files().filter(([source]) => !tap.habits.transient.includes(source));
    const facts = [...this.stores.flatMap((store) => store.facts()), ...files, ...callFacts(tap.calls())];
    // Last, since they may fill caches.
    tap.begin();
    for (const name of tap.habits.reads) {
      const response = await this.send({ name }).response;
      facts.push([readSource(name), { status: response.status, body: contentOf(response, tap.apps) }]);
    }
    return facts;
  }

  #files(): readonly Fact[] {
    return [...this.tap.processes.values()].flatMap(fileFacts);
  }

  #reachSetup(snapshot: SnapshotUse): Promise<unknown> {
    if (snapshot === undefined) return this.#setUp();
    return typeof snapshot === 'function' ? this.#setUpFor(snapshot) : this.#restore(snapshot);
  }

  async #warmUp(): Promise<void> {
    const { warmUpMs } = this.tap.habits;
    if (warmUpMs !== undefined) await sleep(warmUpMs);
  }

  async #restore({ stores, setup }: Snapshot): Promise<unknown> {
    await this.#warmUp();
    for (const [name, saved] of stores) this.hosts.stores.get(name)?.restore(saved);
    return structuredClone(setup);
  }

  /** Takes a snapshot, unless the setup leaves something that none can hold. */
  async #setUpFor(take: (snapshot: Snapshot) => void): Promise<unknown> {
    const outsideStores = (): string => JSON.stringify([callFacts(this.tap.calls()), this.#files().filter(([source]) => !isLog(source))]);
    const before = outsideStores();
    const savers = [...this.hosts.stores].map(([name, store]) => ({ name, save: store.beginSnapshot() }));

    const setup = await this.#setUp();
    await this.settle();

    const stores = new Map(savers.map(({ name, save }) => [name, save()]));
    const isWhole = stores.size > 0 && ![...stores.values()].includes(undefined) && outsideStores() === before;
    if (isWhole && isPlainData(setup)) take({ setup, stores, atMs: Date.now() - this.#runBeganMs });
    return setup;
  }

  async #setUp(): Promise<unknown> {
    const { setUp = [] } = this.definition;
    // A function can look at the status itself.
    const firstFailure = typeof setUp === 'function' ? 500 : 400;
    let last = '';
    const sendOne = async (request: RaceRequest): Promise<RaceResponse> => {
      const response = await send(this.hosts.urlOf(0), checkRequest('a request of setUp', request)).response;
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
      await this.#warmUp();
      return setup;
    } catch (error) {
      const details = last === '' ? [] : [`Its last request: ${last}`, ...this.hosts.portAdvice];
      throw new UsageError([`setUp has failed: ${messageOf(error)}`, ...details].join('\n'));
    }
  }
}
