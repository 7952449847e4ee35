/** The running service of one run: starts its hosts, sets it up, sends it named requests and reads its state. */
import { isAbsolute, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ProgramOptions } from '../core/environment.js';
import type { HostHandle, HostOptions } from '../core/hosts.js';
import { UsageError } from '../core/usage-error.js';
import { messageOf } from '../core/values.js';
import type { PostgresMethods } from '../servers/postgres/server.js';
import type { RedisMethods } from '../servers/redis/handle.js';
import { PROGRAM_OPTIONS } from '../simulation/host-options.js';
import type { Sim } from '../simulation/sim.js';
import { contentOf, type Exchange, send } from './client.js';
import { checkRequest, type RaceRequest, type RaceResponse, type RacesDefinition } from './definition.js';
import { type NamedRequests, requestsOf } from './named-requests.js';
import type { Fact, Habits, Sent } from './plan.js';
import { LOG_FILES, readSource } from './sources.js';
import { callFacts, fileFacts, redisStore, type Store } from './stores.js';
import type { Tap } from './tap.js';
import { postgresStore } from './postgres-store.js';
import { type Layout, restore, type Snapshot } from './snapshot.js';
import { matcherOf } from './comparer.js';

const START_TIMEOUT_MS = 120_000;
/** A service that never falls silent is read after so many times `settleMs`. */
const SETTLES_MAX = 20;
/** Between two requests of the setup. */
const SETUP_SETTLE_MS = 50;
const RESPONSE_LENGTH_MAX = 400;
const isLog = matcherOf(LOG_FILES);
const LOCAL = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\])$/;

export interface Surroundings {
  readonly host: Sim['host'];
  readonly tap: Tap;
  /** Of the file with the definition. */
  readonly directory: string;
  readonly habits: Habits;
  readonly layouts: Map<string, readonly Layout[]>;
  /** Replaces the setup, or takes the snapshot that the setup leaves. */
  readonly snapshot: Snapshot | ((snapshot: Snapshot) => void) | undefined;
  /** Takes the handles of the app's instances. */
  readonly apps: HostHandle<number>[];
}

export const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

export class Service {
  readonly rejectedInSetup: string[] = [];
  readonly #definition: RacesDefinition;
  readonly #runBeganMs = Date.now();
  readonly #in: Surroundings;
  /** By the name of the host. */
  readonly #stores = new Map<string, Store>();
  readonly #handles: Record<string, HostHandle<unknown>> = {};
  readonly #urls: URL[] = [];
  #named: NamedRequests = { requests: new Map(), facts: [], unusable: [] };

  constructor(definition: RacesDefinition, surroundings: Surroundings) {
    this.#definition = definition;
    this.#in = surroundings;
  }

  get named(): NamedRequests {
    return this.#named;
  }

  /** A possible reason for a failing request: without `url`, the first port may be that of the metrics. */
  get portAdvice(): readonly string[] {
    const [first, ...others] = this.#in.tap.ports;
    if (this.#definition.url !== undefined || others.length === 0) return [];
    return [
      `Requests go to port ${first}, but the app also listens on ${others.join(', ')}. To choose, set url: 'http://app:${others[0]}'.`,
    ];
  }

  get tables(): readonly string[] {
    return [...this.#stores.values()].flatMap(({ tables = [] }) => tables);
  }

  get indirect(): readonly string[] {
    return [...this.#stores.values()].flatMap(({ indirect = [] }) => indirect);
  }

  /** Throws UsageError if it does not start, or the setup fails. */
  async start(instances: number, firstId: number): Promise<void> {
    const { snapshot, directory, habits } = this.#in;
    await this.#startOthers();
    // In turn, because an app may migrate its database when it starts.
    for (let instance = 1; instance <= instances; instance++) await this.#startApp(instance);
    await this.settle();
    const setup = await (typeof snapshot === 'object'
      ? this.#restore(snapshot)
      : snapshot === undefined
        ? this.#setUp()
        : this.#setUpFor(snapshot));
    this.#named = requestsOf(this.#definition, setup, directory, this.#urls[0] as URL);
    await this.settle();
    for (const store of this.#stores.values()) store.prepare(habits, firstId);
  }

  send({ name, isSecond }: Sent): Exchange {
    const request = this.#named.requests.get(name);
    if (request === undefined) throw new UsageError(`the description has no request '${name}' any more; run 'kelpie-dst races' again`);
    return send(this.#urls[isSecond === true ? 1 : 0] as URL, request);
  }

  /** Waits until the work that follows a response has ended. */
  async settle(settleMs = this.#in.habits.settleMs): Promise<void> {
    const begunMs = performance.now();
    for (;;) {
      const leftMs = Math.max(begunMs, this.#in.tap.activeAtMs) + settleMs - performance.now();
      if (leftMs <= 0 || performance.now() - begunMs > SETTLES_MAX * settleMs) return;
      await sleep(Math.ceil(leftMs));
    }
  }

  /** Waits until the first instance listens again, after a kill. */
  async recover(): Promise<void> {
    await this.#listening(this.#in.apps[0] as HostHandle<number>, this.#urls[0]?.port);
    await this.settle();
    for (const store of this.#stores.values()) store.expire?.();
  }

  overlapNextStatements(): void {
    for (const store of this.#stores.values()) store.overlap?.();
  }

  /** Restarts a worker, or else the first instance. */
  async restart(worker: string | undefined): Promise<void> {
    const host = worker === undefined ? this.#in.apps[0] : this.#handles[worker];
    await host?.stop();
    host?.restart();
    await this.recover();
  }

  async state(): Promise<readonly Fact[]> {
    const { tap, habits } = this.#in;
    const files = [...tap.processes.values()].flatMap(fileFacts).filter(([source]) => !habits.transient.includes(source));
    const facts = [...[...this.#stores.values()].flatMap((store) => store.facts()), ...files, ...callFacts(tap.calls())];
    // Last, since they may fill caches.
    tap.begin();
    for (const name of habits.reads) {
      const response = await this.send({ name }).response;
      facts.push([readSource(name), { status: response.status, body: contentOf(response, tap.apps) }]);
    }
    return facts;
  }

  #path(path: string): string {
    return isAbsolute(path) ? path : resolve(this.#in.directory, path);
  }

  #startProgram(name: string, path: string, { modules, ...options }: HostOptions & ProgramOptions): HostHandle<number> {
    const replaced = Object.entries(modules ?? {}).map(
      ([from, to]) => [from.startsWith('.') ? this.#path(from) : from, this.#path(to)] as const,
    );
    return this.#in.host(name, this.#path(path), { ...options, modules: Object.fromEntries(replaced) });
  }

  async #startOthers(): Promise<void> {
    const { host, tap } = this.#in;
    const hosts = Object.entries(this.#definition.hosts ?? {}).map(([name, one]) => ({
      name,
      ...(typeof one === 'object' ? one : { program: one }),
    }));
    const isServer = ({ program }: (typeof hosts)[number]): boolean => typeof program === 'function' && 'methodsOf' in program;
    for (const { name, program, ...options } of [...hosts.filter(isServer), ...hosts.filter((one) => !isServer(one))]) {
      if (typeof program === 'string' && options.outside !== true) tap.workers.add(name);
      const handle = typeof program === 'string' ? this.#startProgram(name, program, options) : host(name, program, options);
      this.#handles[name] = handle;
      const isPostgres = 'query' in handle;
      if (!isPostgres && !('command' in handle)) continue;
      const prefix = [...tap.protocols.values()].includes('sql') ? `${name}/` : '';
      this.#stores.set(
        name,
        isPostgres
          ? postgresStore(handle as HostHandle<unknown> & PostgresMethods, prefix, this.#in.layouts)
          : redisStore(handle as unknown as RedisMethods),
      );
      tap.protocols.set(name, isPostgres ? 'sql' : 'redis');
      await handle.listening();
    }
  }

  async #startApp(instance: number): Promise<void> {
    const { app, url: given = 'http://app' } = this.#definition;
    const { tap, apps } = this.#in;
    const url = new URL(given);
    const port = this.#definition.url === undefined ? undefined : url.port || (url.protocol === 'https:' ? '443' : '80');
    const first = LOCAL.test(url.hostname) ? 'app' : url.hostname;
    const name = instance === 1 ? first : `${first}-${instance}`;
    const options = Object.fromEntries(Object.entries(this.#definition).filter(([option]) => Object.hasOwn(PROGRAM_OPTIONS, option)));
    tap.apps.push(name);
    const handle = this.#startProgram(name, app, options);
    apps.push(handle);
    await this.#listening(handle, port);
    this.#urls.push(new URL(`http://${name}:${port ?? tap.port}${url.pathname}`));
  }

  async #listening(app: HostHandle<number>, port: string | undefined): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_resolve, reject) => {
      const other = this.#in.tap.port;
      const why = (): string => (this.#in.tap.port === other ? '' : `, but on ${this.#in.tap.port}; correct 'url'`);
      timer = setTimeout(
        () => reject(new UsageError(`the app does not listen${port === undefined ? '' : ` on port ${port}`}${why()}`)),
        START_TIMEOUT_MS,
      );
    });
    await Promise.race([app.listening(port === undefined ? undefined : Number(port) || 80), late]).finally(() => clearTimeout(timer));
  }

  async #warmUp(): Promise<void> {
    const { warmUpMs } = this.#in.habits;
    if (warmUpMs !== undefined) await sleep(warmUpMs);
  }

  async #restore({ servers, setup }: Snapshot): Promise<unknown> {
    await this.#warmUp();
    for (const [name, restoring] of servers) restore(this.#handles[name] as object, restoring);
    return structuredClone(setup);
  }

  /** Takes a snapshot, unless the setup leaves something that none can hold. */
  async #setUpFor(take: (snapshot: Snapshot) => void): Promise<unknown> {
    const { tap } = this.#in;
    const elsewhere = (): string =>
      JSON.stringify([callFacts(tap.calls()), [...tap.processes.values()].flatMap(fileFacts).filter(([source]) => !isLog(source))]);
    const [before, ends] = [elsewhere(), [...this.#stores].map(([name, store]) => [name, store.beginSnapshot()] as const)];
    const setup = await this.#setUp();
    await this.settle();
    const servers = ends.flatMap(([name, end]) =>
      [end()].flatMap((restoring) => (restoring === undefined ? [] : [[name, restoring] as const])),
    );
    const isPlain = setup === undefined || isDeepStrictEqual(JSON.parse(JSON.stringify(setup)), setup);
    if (isPlain && ends.length > 0 && servers.length === ends.length && elsewhere() === before)
      take({ setup, servers: new Map(servers), atMs: Date.now() - this.#runBeganMs });
    return setup;
  }

  async #setUp(): Promise<unknown> {
    const { setUp = [] } = this.#definition;
    let last = '';
    const sendOne = async (request: RaceRequest): Promise<RaceResponse> => {
      const response = await send(this.#urls[0] as URL, checkRequest('a request of setUp', request)).response;
      last = `${request[0]} ${request[1]} -> ${response.status} ${JSON.stringify(response.body)}`;
      if (response.status === 0 || response.status >= (typeof setUp === 'function' ? 500 : 400)) throw new Error('a request has failed');
      if (response.status >= 400) this.rejectedInSetup.push(last.slice(0, RESPONSE_LENGTH_MAX));
      await this.settle(SETUP_SETTLE_MS);
      return response;
    };
    try {
      let setup: unknown;
      if (typeof setUp === 'function') setup = await setUp(sendOne, this.#handles);
      else for (const request of setUp) await sendOne(request);
      await this.#warmUp();
      return setup;
    } catch (error) {
      const details = last === '' ? [] : [`Its last request: ${last.slice(0, RESPONSE_LENGTH_MAX)}`, ...this.portAdvice];
      throw new UsageError([`setUp has failed: ${messageOf(error)}`, ...details].join('\n'));
    }
  }
}
