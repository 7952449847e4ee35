/** Starts the hosts of a description: its servers, its other programs, and the instances of its app. */
import { resolve } from 'node:path';
import type { Calendar } from '../../core/calendar.js';
import type { ProgramOptions, RunningProcess } from '../../core/environment.js';
import type { HostHandle, HostOptions } from '../../core/hosts.js';
import { UsageError } from '../../core/usage-error.js';
import type { Device, Session } from '../../sim/disk/session.js';
import { PROGRAM_OPTIONS } from '../../simulation-api/host-options.js';
import type { ServerProgram, Sim } from '../../simulation-api/sim.js';
import type { RaceHost, RacesDefinition } from '../definition.js';
import { storeKindNamed } from '../stores/lookup.js';
import type { Store, StoreKind } from '../stores/store.js';
import type { Tap } from './tap.js';

const START_TIMEOUT_MS = 120_000;
const LOCAL = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\])$/;

export interface Surroundings {
  readonly host: Sim['host'];
  readonly tap: Tap;
  readonly calendar: Calendar | undefined;
  /** Of the file with the definition. */
  readonly directory: string;
  /** What the store of each host keeps between runs. */
  readonly remembered: Map<string, unknown>;
}

type Described = Omit<Extract<RaceHost, { program: unknown }>, 'instances'> & { readonly name: string };

const isServer = ({ program }: Described): boolean => typeof program === 'function' && 'methodsOf' in program;

export class ServiceHosts {
  /** By the name of the host. */
  readonly stores = new Map<string, Store>();
  /** All but the app, by name. */
  readonly others: Record<string, HostHandle<unknown>> = {};
  readonly apps: HostHandle<number>[] = [];
  /** Whether instances that start from now on are restarted after a crash, instead of failing the run. */
  isSupervised = false;
  readonly #definition: RacesDefinition;
  readonly #in: Surroundings;
  readonly #url: URL;
  /** Undefined if the first port of the app is meant. */
  readonly #port: number | undefined;
  readonly #storeKinds: StoreKind[] = [];
  /** Those with the declared size. */
  readonly #disks = new Set<Device>();
  #isSecondStopped = false;

  constructor(definition: RacesDefinition, surroundings: Surroundings) {
    this.#definition = definition;
    this.#in = surroundings;
    this.#url = new URL(definition.url ?? 'http://app');
    const usualPort = this.#url.protocol === 'https:' ? 443 : 80;
    this.#port = definition.url === undefined ? undefined : Number(this.#url.port) || usualPort;
  }

  /** A possible reason for a failing request: without `url`, the first port may be that of the metrics. */
  get portAdvice(): readonly string[] {
    const [first, ...others] = this.#in.tap.ports;
    if (this.#port !== undefined || others.length === 0) return [];
    return [
      `Requests go to port ${first}, but the app also listens on ${others.join(', ')}. To choose, set url: 'http://app:${others[0]}'.`,
    ];
  }

  /** The number of instances. */
  get running(): number {
    return this.apps.length - Number(this.#isSecondStopped);
  }

  /** How often a disk of the declared size has had too little space. */
  get shortages(): number {
    return [...this.#disks].reduce((sum, { tree }) => sum + tree.shortages, 0);
  }

  /** Call it before the process uses its disk. */
  limitDiskOf({ node, platform }: RunningProcess): void {
    const { diskBytes } = this.#definition;
    if (diskBytes === undefined || !this.#in.tap.isOfService(node)) return;
    const device: Device = (platform.disk as Session).device;
    device.bytesMax = diskBytes;
    this.#disks.add(device);
  }

  /** @param instance from 0 */
  urlOf(instance: number): URL {
    return new URL(`http://${this.#in.tap.apps[instance]}:${this.#port ?? this.#in.tap.port}${this.#url.pathname}`);
  }

  /** @param images those of stores, by the name of the host */
  async startOthers(images?: ReadonlyMap<string, unknown>): Promise<void> {
    const hosts = this.#described();
    for (const { name, program, ...options } of [...hosts.filter(isServer), ...hosts.filter((one) => !isServer(one))]) {
      if (typeof program === 'string' && options.outside !== true) this.#in.tap.workers.add(name);
      const handle = typeof program === 'string' ? this.#startProgram(name, program, options) : this.#in.host(name, program, options);
      this.others[name] = handle;

      const kind = storeKindNamed((program as Partial<ServerProgram<object>>).product);
      if (kind === undefined) continue;
      this.#openStore(kind, handle, images?.get(name));
      await handle.listening();
    }
  }

  /** Starts one more instance. Throws UsageError if it does not listen. */
  startApp(): Promise<void> {
    const [, second] = this.apps;
    if (second !== undefined && this.#isSecondStopped) {
      this.#isSecondStopped = false;
      second.restart();
      return this.#listening(second, this.#port ?? this.#in.tap.port);
    }
    const first = LOCAL.test(this.#url.hostname) ? 'app' : this.#url.hostname;
    const name = this.apps.length === 0 ? first : `${first}-${this.apps.length + 1}`;
    const options = Object.fromEntries(Object.entries(this.#definition).filter(([option]) => Object.hasOwn(PROGRAM_OPTIONS, option)));
    this.#in.tap.apps.push(name);
    const handle = this.#startProgram(name, this.#definition.app, this.isSupervised ? { ...options, restart: 'on-failure' } : options);
    this.apps.push(handle);
    return this.#listening(handle, this.#port);
  }

  /** Starts a second instance of a worker. */
  startCopy(worker: string): void {
    const { name: _name, program, ...options } = this.#described().find(({ name }) => name === worker) ?? {};
    if (typeof program !== 'string')
      throw new UsageError(`the description has no worker '${worker}' any more; run 'kelpie-dst races' again`);
    const copy = `${worker}-second`;
    this.#in.tap.workers.add(copy);
    this.#in.tap.copies.set(copy, worker);
    this.#startProgram(copy, program, options);
  }

  /** Moves all wall clocks to this date, unless it has passed. Long timers wait for `LongTimers.catchUp`. */
  skipTo(dateMs: number): void {
    const micros = Math.floor(dateMs - Date.now()) * 1_000;
    if (micros > 0) this.#in.calendar?.skip(micros);
  }

  async stopSecond(): Promise<void> {
    const [, second] = this.apps;
    if (second === undefined || this.#isSecondStopped) return;
    this.#isSecondStopped = true;
    await second.stop();
  }

  /** Waits until the first instance listens again. */
  restarted(): Promise<void> {
    return this.#listening(this.apps[0] as HostHandle<number>, this.#port ?? this.#in.tap.port);
  }

  #described(): readonly Described[] {
    return Object.entries(this.#definition.hosts ?? {}).map(([name, one]) => {
      if (typeof one !== 'object') return { name, program: one };
      const { instances: _instances, ...host } = one;
      return { name, ...host };
    });
  }

  #openStore(kind: StoreKind, handle: HostHandle<unknown>, image: unknown): void {
    const { remembered, tap } = this.#in;
    const store = kind.open(handle, {
      image,
      nth: this.#storeKinds.filter(({ prefix }) => prefix === kind.prefix).length,
      remember<T>(make: () => T): T {
        if (!remembered.has(handle.name)) remembered.set(handle.name, make());
        return remembered.get(handle.name) as T;
      },
    });
    this.#storeKinds.push(kind);
    this.stores.set(handle.name, store);
    tap.stores.set(handle.name, { protocol: kind.protocol, accessOf: (operation) => store.accessOf(operation) });
  }

  #startProgram(name: string, path: string, { modules = {}, ...options }: HostOptions & ProgramOptions): HostHandle<number> {
    const absolute = (relative: string): string => resolve(this.#in.directory, relative);
    const replaced = Object.entries(modules).map(([from, to]) => [from.startsWith('.') ? absolute(from) : from, absolute(to)] as const);
    return this.#in.host(name, absolute(path), { ...options, modules: Object.fromEntries(replaced) });
  }

  async #listening(app: HostHandle<number>, port: number | undefined): Promise<void> {
    const { tap } = this.#in;
    const portBefore = tap.port;
    const tooLate = (): UsageError => {
      const where = port === undefined ? '' : ` on port ${port}`;
      const advice = tap.port === portBefore ? '' : `, but on ${tap.port}; correct 'url'`;
      return new UsageError(`the app does not listen${where}${advice}`);
    };
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(tooLate()), START_TIMEOUT_MS);
    });
    await Promise.race([app.listening(port), timeout]).finally(() => clearTimeout(timer));
  }
}
