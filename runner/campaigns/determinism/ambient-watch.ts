/**
 * Records calls that read time, randomness or locale from the host during a simulation. The guard of the simulator misses functions that a
 * program saved when it was loaded, such as `const { now } = Date`. This watch replaces them earlier, before the program is loaded. It
 * cannot be removed, so it needs a process of its own.
 */
import { join } from 'node:path';
import { withSourceFiles } from '../../runs/source-frames.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';
import { unguarded } from '../../../src/sim/guard/gate.js';
import { withRealPaths } from '../../../src/sim/hosts/stack-paths.js';

export interface AmbientCall {
  /** Such as `Date.now`. */
  readonly api: string;
  readonly stack: string;
  /** Index of the last trace event before the call; -1 before the first event. */
  readonly after: number;
}

/** Only the calls shortly before a difference matter. */
const CALLS_MAX = 1_000;
/** The default of 10 may not reach the program under test. */
const STACK_FRAMES = 20;

type Callable = (this: unknown, ...args: unknown[]) => unknown;

export class AmbientWatch {
  /** Index of the last trace event, which the owner updates. Nothing is recorded while it is undefined. */
  at: number | undefined;
  readonly #calls: AmbientCall[] = [];

  /** Replaces every known source of time, randomness and locale in this thread. */
  install(): void {
    Error.stackTraceLimit = Math.max(Error.stackTraceLimit, STACK_FRAMES);
    const { crypto, performance, process } = globalThis;
    this.#wrap(Date, 'Date', ['now']);
    this.#wrap(Date.prototype, 'Date.prototype', ['getTimezoneOffset', 'getHours', 'getDate', 'toString', 'toLocaleString']);
    this.#wrap(Math, 'Math', ['random']);
    this.#wrap(performance, 'performance', ['now']);
    this.#wrap(process, 'process', ['hrtime', 'cpuUsage', 'memoryUsage', 'uptime']);
    this.#wrap(process.hrtime, 'process.hrtime', ['bigint']);
    this.#wrap(crypto, 'crypto', ['getRandomValues', 'randomUUID']);
    this.#wrap(globalThis, '', ['setTimeout', 'setInterval', 'setImmediate']);
    this.#wrap(String.prototype, 'String.prototype', ['localeCompare', 'toLocaleUpperCase', 'toLocaleLowerCase']);
    this.#wrap(Number.prototype, 'Number.prototype', ['toLocaleString']);
    this.#wrap(WeakRef.prototype, 'WeakRef.prototype', ['deref']);
    for (const name of ['Date', 'FinalizationRegistry'] as const) this.#wrapClass(name);
  }

  /** The calls before an event, the latest first. */
  before(index: number): readonly AmbientCall[] {
    return this.#calls.filter(({ after }) => after < index).reverse();
  }

  clear(): void {
    this.#calls.length = 0;
  }

  #wrap(owner: object, name: string, keys: readonly string[]): void {
    for (const key of keys) {
      const original: unknown = Reflect.get(owner, key);
      if (typeof original !== 'function') continue;
      const api = name === '' ? key : `${name}.${key}`;
      const seen = (): void => this.#seen(api);
      const watched = new Proxy(original as Callable, {
        apply(target, receiver, args: unknown[]) {
          seen();
          return Reflect.apply(target, receiver, args);
        },
      });
      Reflect.defineProperty(owner, key, { value: watched, writable: true, configurable: true });
    }
  }

  #wrapClass(name: 'Date' | 'FinalizationRegistry'): void {
    const seen = (): void => this.#seen(`new ${name}`);
    const watched = new Proxy(globalThis[name], {
      construct(target, args: unknown[], newTarget) {
        // A date with arguments does not read the clock.
        if (name !== 'Date' || args.length === 0) seen();
        return Reflect.construct(target, args, newTarget) as object;
      },
    });
    Reflect.defineProperty(globalThis, name, { value: watched, writable: true, configurable: true });
  }

  #seen(api: string): void {
    if (this.at === undefined) return;
    const stack = withRealPaths(new Error(api).stack ?? '');
    // Line 0 is the message; lines 1 to 3 are this method, the closure and the proxy.
    if (isHost(mapped(stack.split('\n')[4] ?? ''))) return;
    this.#calls.push({ api, stack: programFrames(stack), after: this.at });
    if (this.#calls.length > CALLS_MAX) this.#calls.shift();
  }
}

/** Frames of the runner, the simulator and Node. All others belong to the program under test. */
const HOST_PLACES = [...['runner/', 'src/sim/', 'src/core/'].map((path) => join(packageRoot(), path)), 'node:', '(<anonymous>)'];

/** Programs under test that lie among the sources. */
const FIXTURES = join(packageRoot(), 'runner', 'fixtures');

const isHost = (frame: string): boolean => !frame.includes(FIXTURES) && HOST_PLACES.some((place) => frame.includes(place));

const mapped = (stack: string): string => unguarded(() => withSourceFiles(stack));

/** The frames of a stack that belong to the program under test. */
export const programFrames = (stack: string): string =>
  mapped(stack)
    .split('\n')
    .filter((line, at) => at > 0 && !isHost(line))
    .join('\n');
