/** `node:worker_threads`. A thread has its own modules, globals and event loop, and the seed decides when it runs. */
import { EventEmitter } from 'node:events';
import { posix } from 'node:path';
import type { Writable } from 'node:stream';
import nodes from 'node:worker_threads';
import type { RunningProcess } from '../../core/environment.js';
import { SimulatedPort } from '../../sim/guard/channel.js';
import { unguarded } from '../../sim/guard/gate.js';
import { pathOf } from '../fs/arguments.js';
import { typeError, wrongType } from '../fs/errors.js';
import type { Launch, OwnProcess } from '../process/own-process.js';
import { Input } from '../process/standard-streams.js';
import { locksOf } from '../process/web-locks.js';
import { refuse } from '../refusals.js';
import { SimulatedBroadcastChannel } from './broadcast-channel.js';
import { pipeTo, sinkTo } from './child.js';
import { commandLineOf } from './command-line.js';
import { type Family, Hold, Line, type Script } from './family.js';

export interface WorkerOptions {
  readonly argv?: readonly unknown[];
  readonly env?: Readonly<Record<string, unknown>> | symbol;
  readonly eval?: boolean;
  readonly execArgv?: readonly string[];
  readonly name?: string;
  readonly resourceLimits?: object;
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
  readonly transferList?: readonly unknown[];
  readonly workerData?: unknown;
}

/** What differs between the threads of a process. */
export interface Thread {
  readonly threadId: number;
  readonly parentPort: SimulatedPort | null;
  readonly workerData: unknown;
  readonly resourceLimits: object;
  readonly environmentData: Map<unknown, unknown>;
  /** Shared by all. */
  readonly ids: { last: number };
}

/** By default, idle workers of piscina and tinypool block in `Atomics.wait`. With this they wait for a message instead. */
const WITHOUT_BLOCKING = { PISCINA_DISABLE_ATOMICS: '1' } as const;

const MEASUREMENTS = ['cpuUsage', 'getHeapSnapshot', 'getHeapStatistics', 'startCpuProfile', 'startHeapProfile'] as const;

/** What a thread takes from the process that starts it. */
export interface ThreadParent extends Pick<Family, 'start'> {
  readonly running: RunningProcess;
  readonly launch: Pick<Launch, 'surroundings' | 'stdout' | 'stderr'>;
  readonly object: Pick<NodeJS.Process, 'execArgv' | 'env' | 'ppid'>;
  /** The owner of the variables for `SHARE_ENV`. */
  sharesEnv(): OwnProcess;
}

const asParent = (family: Family): ThreadParent => {
  const { running, launch, object } = family.own;
  return { running, launch, object, sharesEnv: () => family.own, start: (...args) => family.start(...args) };
};

function mainOf({ running, launch }: ThreadParent, given: unknown, isCode: boolean): Script['main'] {
  if (isCode) return { source: String(given), name: '[worker eval]' };
  if (given instanceof URL && given.protocol === 'data:') refuse(running, 'import of a data URL');
  const path = pathOf(given, 'filename');
  if (/^\.{0,2}\//.test(path)) return { path: posix.resolve(launch.surroundings.directory, path) };
  const message = `The worker script or module filename must be an absolute path or a relative path starting with './' or '../'. Received "${path}"`;
  throw typeError('ERR_WORKER_PATH', message);
}

export class SimulatedWorker extends EventEmitter {
  threadId: number;
  readonly threadName: string;
  readonly resourceLimits: object;
  readonly stdin: Writable | null;
  readonly stdout: Input;
  readonly stderr: Input;
  readonly #thread: OwnProcess;
  readonly #port: SimulatedPort;
  readonly #hold: Hold;
  readonly #calls: RunningProcess['calls'];
  /** Set when this thread has learnt of the end. */
  #exitCode: number | undefined;

  constructor(own: ThreadParent, parent: Thread, file: unknown, options: WorkerOptions) {
    super();
    const { running, launch } = own;
    const main = mainOf(own, file, options.eval === true);
    const { execArgv, preloads } = commandLineOf(running, options.execArgv ?? own.object.execArgv);
    const given = SimulatedPort.pack([options.workerData, parent.environmentData], options.transferList);
    const [down, up] = [new Line(), new Line()];
    const threadId = ++parent.ids.last;
    const { env = own.object.env, resourceLimits = {} } = options;
    const variables = typeof env === 'symbol' ? own.sharesEnv() : { ...WITHOUT_BLOCKING, ...env };
    this.threadId = threadId;
    this.threadName = options.name ?? '';
    this.resourceLimits = resourceLimits;
    this.stdin = options.stdin === true ? pipeTo(() => this.#thread.launch.stdin, down) : null;
    [this.stdout, this.stderr] = [new Input(running).unref(), new Input(running).unref()];
    const refused = (name: string) => (): never => refuse(running, `Worker.${name}`);
    const performance = { eventLoopUtilization: refused('performance.eventLoopUtilization') };
    Object.assign(this, Object.fromEntries(MEASUREMENTS.map((name) => [name, refused(name)])), { performance });
    const failures: unknown[] = [];
    this.#thread = own.start(
      'thread',
      { main, preloads },
      (started) => ({
        args: ['path' in main ? main.path : main.name, ...(options.argv ?? []).map(String)],
        execArgv,
        env: variables,
        surroundings: launch.surroundings,
        stdin: this.stdin === null ? Input.of(started) : new Input(started),
        stdout: options.stdout === true ? sinkTo(this.stdout, up) : launch.stdout,
        stderr: options.stderr === true ? sinkTo(this.stderr, up) : launch.stderr,
        ppid: own.object.ppid,
        isThread: true,
        failed: (error) => void failures.push(error),
      }),
      (started) => {
        const { ambient } = started.own.running;
        const { timeZone, locale } = running.ambient.settings ?? {};
        if (ambient.settings !== undefined) Object.assign(ambient.settings, { timeZone, locale });
        down.open(started.own.running);
        up.post(() => this.emit('online'));
        // Messages follow `online`.
        up.post(() => this.#listen());
        const [workerData, environmentData] = given(ambient).data as [unknown, Map<unknown, unknown>];
        const thread = { threadId, parentPort, workerData, resourceLimits, environmentData, ids: parent.ids };
        return { worker_threads: workerThreadsModule(started, thread) };
      },
    );
    const [port, parentPort] = SimulatedPort.pair(running.ambient, this.#thread.running.ambient);
    this.#port = port;
    this.#hold = new Hold(running, 'MessagePort');
    this.#calls = running.calls;
    up.open(running);
    this.#thread.running.onEnded(() => up.post(() => this.#exited(failures)));
  }

  postMessage(...args: Parameters<SimulatedPort['postMessage']>): void {
    this.#port.postMessage(...args);
  }

  terminate(): Promise<number | undefined> {
    if (this.#exitCode !== undefined) return Promise.resolve(undefined);
    this.ref();
    this.#thread.halt(1);
    return new Promise((resolve) => this.once('exit', resolve));
  }

  ref(): void {
    this.#hold.ref();
  }

  unref(): void {
    this.#hold.unref();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.terminate();
  }

  #listen(): void {
    this.#port.on('message', (message) => this.emit('message', message));
    this.#port.unref();
  }

  #exited(failures: readonly unknown[]): void {
    // As in Node, every message arrives before the end.
    for (let next = SimulatedPort.receive(this.#port); next !== undefined; next = SimulatedPort.receive(this.#port)) {
      this.#calls?.receives?.(next.message);
      this.emit('message', next.message);
    }
    this.#port.close();
    this.#hold.end();
    this.#exitCode = this.#thread.ending?.code ?? 1;
    this.threadId = -1;
    for (const input of [this.stdout, this.stderr]) input.arrives(null);
    try {
      for (const error of failures) this.emit('error', error);
    } finally {
      process.nextTick(() => this.emit('exit', this.#exitCode));
    }
  }
}

export const mainThread = (): Thread => ({
  threadId: 0,
  parentPort: null,
  workerData: null,
  resourceLimits: {},
  environmentData: new Map(),
  ids: { last: 0 },
});

export function receiveMessageOnPort(port: unknown): unknown {
  if (port instanceof SimulatedPort) return SimulatedPort.receive(port);
  if (port instanceof SimulatedBroadcastChannel) return SimulatedBroadcastChannel.receive(port);
  throw wrongType('port', 'a MessagePort instance', port);
}

export function workerThreadsModule(family: Family, thread: Thread = mainThread()): object {
  const { threadId, parentPort, workerData, resourceLimits, environmentData } = thread;
  return {
    ...unguarded(() => ({ ...nodes })),
    ...{ isMainThread: parentPort === null, threadId, parentPort, workerData, resourceLimits },
    ...('locks' in nodes && { locks: locksOf(family.own.running, threadId) }),
    Worker: class Worker extends SimulatedWorker {
      constructor(file: unknown, options: WorkerOptions = {}) {
        super(asParent(family), thread, file, options);
      }
    },
    receiveMessageOnPort,
    getEnvironmentData: (key: unknown) => environmentData.get(key),
    setEnvironmentData: (key: unknown, value: unknown) =>
      void (value === undefined ? environmentData.delete(key) : environmentData.set(key, value)),
  };
}
