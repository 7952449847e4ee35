/** `node:cluster`. Workers are further processes of the host, and get the connections of a port that they share in turn. */
import { EventEmitter } from 'node:events';
import type net from 'node:net';
import { type ForkOptions, forked } from './child-process.js';
import { ChildProcess } from './child.js';
import { type Family, Line } from './family.js';

interface Settings extends ForkOptions {
  readonly exec?: string | undefined;
  readonly args?: readonly string[];
}

/** A ChildProcess, or the `process` of a worker. */
interface Endpoint extends EventEmitter {
  readonly connected: boolean;
  readonly exitCode?: number | string | null | undefined;
  readonly signalCode?: string | null;
  send?(...args: unknown[]): boolean;
  disconnect?(): void;
}

interface Actions {
  disconnect(): void;
  kill(signal: unknown): void;
}

const POLICIES = { SCHED_NONE: 1, SCHED_RR: 2, schedulingPolicy: 2 } as const;

/** The primary and the worker each have one. */
class Worker extends EventEmitter {
  state = 'none';
  exitedAfterDisconnect: boolean | undefined;
  readonly #actions: Actions;

  constructor(
    readonly id: number,
    readonly process: Endpoint,
    actions: Actions,
  ) {
    super();
    this.#actions = actions;
    for (const name of ['error', 'message']) process.on(name, (...args: unknown[]) => this.emit(name, ...args));
  }

  send(...args: unknown[]): boolean {
    return this.process.send?.(...args) ?? false;
  }

  isConnected(): boolean {
    return this.process.connected;
  }

  isDead(): boolean {
    return (this.process.exitCode ?? this.process.signalCode ?? undefined) !== undefined;
  }

  disconnect(): this {
    this.exitedAfterDisconnect = true;
    this.#actions.disconnect();
    return this;
  }

  kill(signal?: unknown): void {
    this.#actions.kill(signal);
  }

  destroy(signal?: unknown): void {
    this.kill(signal);
  }
}

/** How a worker reaches its primary. Each function returns at once. */
interface Primary {
  announce(state: 'online' | 'listening', ...args: unknown[]): void;
  /** The worker is about to disconnect by itself. */
  leaves(): void;
}

function addressOf(server: net.Server): object {
  const address = server.address();
  if (typeof address !== 'object' || address === null) return { addressType: -1, address, port: -1, fd: undefined };
  const isAny = address.address === '::';
  return {
    addressType: isAny || address.family === 'IPv4' ? 4 : 6,
    address: isAny ? null : address.address,
    port: address.port,
    fd: undefined,
  };
}

function workerModule({ own }: Family, id: number, primary: Primary): { readonly worker: Worker } {
  const servers = new Set<net.Server>();
  const endpoint = own.object as unknown as Endpoint;
  const leave = (): void => {
    if (endpoint.connected) endpoint.disconnect?.();
  };
  const worker: Worker = new Worker(id, endpoint, {
    disconnect() {
      worker.state = 'disconnecting';
      primary.leaves();
      const closings = [...servers].filter((server) => server.listening).map((server) => new Promise((resolve) => server.close(resolve)));
      void Promise.all(closings).then(leave);
    },
    kill() {
      worker.exitedAfterDisconnect = true;
      primary.leaves();
      endpoint.once('disconnect', () => own.end(0));
      if (endpoint.connected) leave();
      else own.end(0);
    },
  });
  worker.state = 'online';
  endpoint.once('disconnect', () => {
    worker.emit('disconnect');
    // The primary has ended.
    if (worker.exitedAfterDisconnect !== true) own.end(0);
  });
  own.listens = (server) => {
    servers.add(server);
    server.once('close', () => servers.delete(server));
    worker.state = 'listening';
    primary.announce('listening', addressOf(server));
  };
  primary.announce('online');
  return Object.assign(new EventEmitter(), { isPrimary: false, isMaster: false, isWorker: true, Worker, worker });
}

export function clusterModule(family: Family): object {
  const { object: parent } = family.own;
  const cluster = Object.assign(new EventEmitter(), { isPrimary: true, isMaster: true, isWorker: false, Worker, ...POLICIES });
  const workers: Record<number, Worker> = {};
  const settings: Settings = {};
  const module = Object.assign(cluster, { workers, settings });
  let lastId = 0;
  let whenNoneIsLeft: (() => void)[] = [];

  const setupPrimary = (given: Settings = {}): void => {
    const usual = { args: parent.argv.slice(2), exec: parent.argv[1], execArgv: parent.execArgv, silent: false };
    module.settings = { ...usual, ...module.settings, ...given };
    process.nextTick(() => cluster.emit('setup', module.settings));
  };

  const follow = (worker: Worker, child: ChildProcess): void => {
    const ended = (state: string, event: string, ...args: unknown[]): void => {
      if (worker.isDead() && !worker.isConnected()) Reflect.deleteProperty(workers, worker.id);
      worker.exitedAfterDisconnect ??= false;
      worker.state = state;
      worker.emit(event, ...args);
      cluster.emit(event, worker, ...args);
      if (Object.keys(workers).length > 0) return;
      for (const callback of whenNoneIsLeft) callback();
      whenNoneIsLeft = [];
    };
    worker.on('message', (...args: unknown[]) => cluster.emit('message', worker, ...args));
    child.once('disconnect', () => ended('disconnected', 'disconnect'));
    child.once('exit', (code: unknown, signal: unknown) => ended('dead', 'exit', code, signal));
  };

  const fork = (env?: Readonly<Record<string, unknown>>): Worker => {
    setupPrimary();
    const id = ++lastId;
    const [down, up] = [new Line(), new Line()];
    const { exec, args = [], ...options } = module.settings;
    let far: Worker | undefined;
    const primary: Primary = {
      announce: (state, ...details) =>
        up.post(() => {
          worker.state = state;
          worker.emit(state, ...details);
          cluster.emit(state, worker, ...details);
        }),
      leaves: () => up.post(() => (worker.exitedAfterDisconnect = true)),
    };
    const modules = (started: Family): Readonly<Record<string, unknown>> => {
      const own = workerModule(started, id, primary);
      far = own.worker;
      return { cluster: own };
    };
    const [words, childOptions] = forked(family, exec, args, { ...options, env: { ...parent.env, ...env } });
    const child = new ChildProcess(family, words, childOptions, 'cluster worker', modules, [down, up]);
    const worker = new Worker(id, child, { disconnect: () => down.post(() => far?.disconnect()), kill: (signal) => child.kill(signal) });
    workers[id] = worker;
    follow(worker, child);
    process.nextTick(() => cluster.emit('fork', worker));
    return worker;
  };

  const disconnect = (callback?: () => void): void => {
    const all = Object.values(workers);
    for (const worker of all) if (worker.isConnected()) worker.disconnect();
    if (callback === undefined) return;
    if (all.length === 0) process.nextTick(callback);
    else whenNoneIsLeft.push(callback);
  };

  return Object.assign(module, { setupPrimary, setupMaster: setupPrimary, fork, disconnect });
}
