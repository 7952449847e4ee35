/**
 * Timers of simulated processes: the global functions, `node:timers`, `node:timers/promises` and `AbortSignal.timeout`, all on the
 * simulated monotonic clock. On every platform the handles have the methods of Node's, because the programs are written for Node.
 */
import { Attached } from '../../core/attached.js';
import type { Random } from '../../core/ports.js';
import { builtin, eachRule, globalObject, globalValue, memberOf, prototypeOf, type Rule, rules } from './gate.js';
import type { Section } from './swap.js';
import type { Ambient, Callable, ProcessTimer } from '../../core/ambient.js';

const MILLIS_MAX = 2 ** 31 - 1;

/**
 * A delay as Node interprets it: at least one millisecond. Values that are too long or not numbers count as one millisecond. Fractions are
 * cut.
 */
function delayMicros(millis: unknown): number {
  const wanted = Number(millis);
  return (wanted >= 1 && wanted <= MILLIS_MAX ? Math.trunc(wanted) : 1) * 1000;
}

/** Active timers whose number was used, for one incarnation of a process. */
interface Numbers {
  last: number;
  readonly timers: Map<number, SimulatedTimer>;
}

const numbersByIncarnation = new Attached<Random, Numbers>();

function numbersOf(ambient: Ambient): Numbers {
  const known = numbersByIncarnation.get(ambient.random);
  if (known !== undefined) return known;
  const made: Numbers = { last: 0, timers: new Map() };
  numbersByIncarnation.set(ambient.random, made);
  return made;
}

/** Node 20 and current browsers have it, but not all TypeScript libraries for their versions declare it. */
const DISPOSE: symbol = (Symbol as { dispose?: symbol }).dispose ?? Symbol.for('nodejs.dispose');

/** The handle that `setTimeout`, `setInterval` and `setImmediate` return to a simulated process. */
class SimulatedTimer {
  readonly #ambient: Ambient;
  readonly #micros: number;
  readonly #repeats: boolean;
  readonly #fire: (timer: SimulatedTimer) => void;
  #pending: ProcessTimer | undefined;
  #number: number | undefined;
  #cleared = false;
  #held = true;

  constructor(ambient: Ambient, micros: number, repeats: boolean, fire: (timer: SimulatedTimer) => void) {
    this.#ambient = ambient;
    this.#micros = micros;
    this.#repeats = repeats;
    this.#fire = fire;
    this.#arm();
  }

  #arm(): void {
    this.#pending = this.#ambient.after(this.#micros, () => {
      this.#pending = undefined;
      // An interval is armed before its callback runs, so that the callback can clear it.
      if (this.#repeats) this.#arm();
      else this.#forget();
      this.#fire(this);
    });
    if (!this.#held) this.#pending.keepsRunning?.(false);
  }

  #forget(): void {
    if (this.#number !== undefined) numbersOf(this.#ambient).timers.delete(this.#number);
  }

  close(): this {
    this.#cleared = true;
    this.#pending?.cancel();
    this.#pending = undefined;
    this.#forget();
    return this;
  }

  /** Starts the wait again, also after the timer fired. As in Node, does nothing after it was cleared. */
  refresh(): this {
    if (this.#cleared) return this;
    this.#pending?.cancel();
    this.#arm();
    return this;
  }

  /** Only processes of entry modules end when nothing is left to wait for. */
  ref(): this {
    this.#held = true;
    this.#pending?.keepsRunning?.(true);
    return this;
  }

  unref(): this {
    this.#held = false;
    this.#pending?.keepsRunning?.(false);
    return this;
  }

  /**
   * Modules of Node that were loaded before `clearTimeout` was replaced clear a timer by setting this to null. What they do, and when, must not
   * depend on the order of loading.
   */
  get _onTimeout(): Callable | null {
    return this.#pending === undefined ? null : (): void => this.#fire(this);
  }
  set _onTimeout(callback: null) {
    if (callback === null) this.close();
  }
  /** So that they do no more than that. */
  readonly _destroyed = true;

  hasRef(): boolean {
    return this.#held;
  }

  /** A number that `clearTimeout` accepts. Every run has the same sequence. */
  [Symbol.toPrimitive](): number {
    if (this.#number === undefined) {
      const numbers = numbersOf(this.#ambient);
      numbers.last += 1;
      this.#number = numbers.last;
      if (!this.#cleared) numbers.timers.set(this.#number, this);
    }
    return this.#number;
  }

  [DISPOSE](): void {
    this.close();
  }
}

interface AsyncContext {
  runInAsyncScope(callback: Callable, receiver: unknown, ...args: readonly unknown[]): unknown;
}

type AsyncResource = new (type: string) => AsyncContext;
let resource: AsyncResource | null | undefined;

/** What `AsyncLocalStorage` has now, for a callback that runs later. Undefined where the platform has none. */
function asyncContext(): AsyncContext | undefined {
  // Looked up once, because every timer needs it.
  if (resource === undefined) resource = (memberOf(builtin('async_hooks'), 'AsyncResource') as AsyncResource | undefined) ?? null;
  return resource === null ? undefined : new resource('SimulatedTimer');
}

function startTimer(api: string, repeats: boolean, micros: (args: readonly unknown[]) => number, extra: number): Rule {
  return {
    kind: 'served',
    api,
    remedy: 'use platform.clock.after, or platform.clock.sleep',
    // Node itself rejects a callback that is not a function.
    passes: ([callback]) => typeof callback !== 'function',
    serve: ({ ambient, args }) => {
      const callback = args[0] as Callable;
      const given = args.slice(extra);
      const context = asyncContext();
      return new SimulatedTimer(ambient, micros(args), repeats, (timer) => {
        if (context === undefined) Reflect.apply(callback, timer, given);
        else context.runInAsyncScope(callback, timer, ...given);
      });
    },
  };
}

function clearTimer(api: string): Rule {
  return {
    kind: 'served',
    api,
    remedy: 'use the Timer of platform.clock.after',
    // Clean-up code often clears nothing, which touches nothing.
    passes: ([handle]) => handle === undefined || handle === null,
    serve: ({ ambient, original, receiver, args: [handle] }) => {
      if (handle instanceof SimulatedTimer) handle.close();
      else if (typeof handle === 'number' || typeof handle === 'string') numbersOf(ambient).timers.get(Number(handle))?.close();
      else Reflect.apply(original, receiver, [handle]);
    },
  };
}

interface WaitOptions {
  readonly signal?: AbortSignal;
  /** False lets the process end during the wait. */
  readonly ref?: boolean;
}

/** The error with which Node's promise functions reject when their signal is aborted. */
function abortError(signal: AbortSignal): Error {
  return Object.assign(new Error('The operation was aborted', { cause: signal.reason }), { name: 'AbortError', code: 'ABORT_ERR' });
}

function wait(ambient: Ambient, micros: number, value: unknown, options: unknown): Promise<unknown> {
  const signal = (options as WaitOptions | undefined)?.signal;
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) {
      reject(abortError(signal));
      return;
    }
    const abort = (): void => {
      timer.close();
      if (signal !== undefined) reject(abortError(signal));
    };
    const timer = new SimulatedTimer(ambient, micros, false, () => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    if ((options as WaitOptions | undefined)?.ref === false) timer.unref();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** As in Node, yields once for each interval that has passed, including those that passed while the consumer was busy. */
async function* ticks(ambient: Ambient, micros: number, value: unknown, options: unknown): AsyncGenerator<unknown, void> {
  const signal = (options as WaitOptions | undefined)?.signal;
  let unconsumed = 0;
  let wake: (() => void) | undefined;
  const abort = (): void => wake?.();
  const timer = new SimulatedTimer(ambient, micros, true, () => {
    unconsumed += 1;
    wake?.();
  });
  signal?.addEventListener('abort', abort, { once: true });
  try {
    for (;;) {
      for (; unconsumed > 0; unconsumed -= 1) yield value;
      if (signal?.aborted === true) throw abortError(signal);
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  } finally {
    timer.close();
    signal?.removeEventListener('abort', abort);
  }
}

const SLEEP = 'use platform.clock.sleep';

const promised = {
  setTimeout: {
    kind: 'served',
    api: 'timers/promises.setTimeout',
    remedy: SLEEP,
    serve: ({ ambient, args: [millis, value, options] }) => wait(ambient, delayMicros(millis), value, options),
  },
  setImmediate: {
    kind: 'served',
    api: 'timers/promises.setImmediate',
    remedy: 'use platform.clock.sleep(0)',
    serve: ({ ambient, args: [value, options] }) => wait(ambient, 0, value, options),
  },
  setInterval: {
    kind: 'served',
    api: 'timers/promises.setInterval',
    remedy: 'use platform.clock.sleep in a loop',
    serve: ({ ambient, args: [millis, value, options] }) => ticks(ambient, delayMicros(millis), value, options),
  },
} as const satisfies Record<string, Rule>;

/** `util.promisify(setTimeout)` returns the function with a promise from this property. */
const PROMISIFY = Symbol.for('nodejs.util.promisify.custom');

const timers: Record<string, Rule> = {
  setTimeout: { ...startTimer('setTimeout', false, ([, millis]) => delayMicros(millis), 2), carries: { [PROMISIFY]: promised.setTimeout } },
  setInterval: startTimer('setInterval', true, ([, millis]) => delayMicros(millis), 2),
  setImmediate: { ...startTimer('setImmediate', false, () => 0, 1), carries: { [PROMISIFY]: promised.setImmediate } },
  clearTimeout: clearTimer('clearTimeout'),
  clearInterval: clearTimer('clearInterval'),
  clearImmediate: clearTimer('clearImmediate'),
};

/** Old functions that start a timer on an object of the program, in Node 20 and 22. */
const oldTimers = eachRule(['active', '_unrefActive', 'enroll', 'unenroll'], (name) => ({
  kind: 'refused',
  api: `timers.${name}`,
  remedy: 'use platform.clock.after',
}));

const scheduler: Record<string, Rule> = {
  wait: {
    kind: 'served',
    api: 'scheduler.wait',
    remedy: SLEEP,
    serve: ({ ambient, args: [millis, options] }) => wait(ambient, delayMicros(millis), undefined, options),
  },
  yield: {
    kind: 'served',
    api: 'scheduler.yield',
    remedy: 'use platform.clock.sleep(0)',
    serve: ({ ambient }) => wait(ambient, 0, undefined, undefined),
  },
};

const abortSignal: Record<string, Rule> = {
  timeout: {
    kind: 'served',
    api: 'AbortSignal.timeout',
    remedy: 'use an AbortController and platform.clock.after',
    passes: ([millis]) => !(Number(millis) >= 0 && Number(millis) <= Number.MAX_SAFE_INTEGER),
    serve: ({ ambient, args: [millis] }) => {
      const controller = new AbortController();
      const timer = ambient.after(Math.trunc(Number(millis)) * 1000, () => {
        controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
      });
      timer.keepsRunning?.(false);
      return controller.signal;
    },
  },
};

export const timerSections: readonly Section[] = [
  rules('globalThis', () => globalThis, timers),
  rules('timers', () => builtin('timers'), { ...timers, ...oldTimers }),
  rules('timers/promises', () => builtin('timers/promises'), promised),
  rules('scheduler', () => prototypeOf(memberOf(builtin('timers/promises'), 'scheduler') ?? globalValue('scheduler')), scheduler),
  rules('AbortSignal', () => globalObject('AbortSignal'), abortSignal),
];
