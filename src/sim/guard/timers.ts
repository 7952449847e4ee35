/**
 * Timers of simulated processes: the global functions, `node:timers`, `node:timers/promises` and `AbortSignal.timeout`, all on the
 * simulated monotonic clock. On every platform the handles have the methods of Node's, because the programs are written for Node.
 */
import { builtin, globalObject, memberOf, prototypeOf, type Rule, rules, type Serve } from './gate.js';
import type { Section } from './swap.js';
import { delayMillis, Immediate, Timeout, timerWithNumber } from './timer-handles.js';
import type { Ambient, Callable } from '../../core/ambient.js';

interface AsyncContext {
  runInAsyncScope(callback: Callable, receiver: unknown, ...args: readonly unknown[]): unknown;
}

type AsyncResource = new (type: string) => AsyncContext;
let resource: AsyncResource | null | undefined;

/** What `AsyncLocalStorage` has now, for a callback that runs later. Undefined where the platform has none. */
export function asyncContext(type: string): AsyncContext | undefined {
  // Looked up once, because every timer needs it.
  if (resource === undefined) resource = (memberOf(builtin('async_hooks'), 'AsyncResource') as AsyncResource | undefined) ?? null;
  return resource === null ? undefined : new resource(type);
}

type Start = (ambient: Ambient, delay: unknown, fire: (handle: object) => void, callback?: Callable) => Timeout | Immediate;

const timeout: Start = (ambient, delay, fire, callback) => new Timeout(ambient, delayMillis(ambient, delay), false, fire, callback);
const interval: Start = (ambient, delay, fire) => new Timeout(ambient, delayMillis(ambient, delay), true, fire);
const immediate: Start = (ambient, _delay, fire) => new Immediate(ambient, fire);

function startTimer(api: string, start: Start): Rule {
  return {
    kind: 'served',
    api,
    remedy: 'use platform.clock.after, or platform.clock.sleep',
    // Node itself rejects a callback that is not a function.
    passes: ([callback]) => typeof callback !== 'function',
    serve: ({ ambient, args }) => {
      const callback = args[0] as Callable;
      const given = args.slice(start === immediate ? 1 : 2);
      const context = asyncContext(start === immediate ? 'Immediate' : 'Timeout');
      const fire = (handle: object): void => {
        if (context === undefined) Reflect.apply(callback, handle, given);
        else context.runInAsyncScope(callback, handle, ...given);
      };
      return start(ambient, args[1], fire, callback);
    },
  };
}

function clearTimer(api: string, kind: typeof Timeout | typeof Immediate): Rule {
  return {
    kind: 'served',
    api,
    remedy: 'use the Timer of platform.clock.after',
    // Clean-up code often clears nothing, which touches nothing.
    passes: ([handle]) => handle === undefined || handle === null,
    serve: ({ ambient, original, receiver, args: [given] }) => {
      const handle = typeof given === 'object' ? given : timerWithNumber(ambient, Number(given));
      if (handle instanceof kind) handle.close();
      else if (!(handle instanceof Timeout || handle instanceof Immediate)) Reflect.apply(original, receiver, [handle]);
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

function wait(ambient: Ambient, start: Start, delay: unknown, value: unknown, options: unknown): Promise<unknown> {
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
    const timer = start(ambient, delay, () => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    if ((options as WaitOptions | undefined)?.ref === false) timer.unref();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** As in Node, yields once for each interval that has passed, including those that passed while the consumer was busy. */
async function* ticks(ambient: Ambient, delay: unknown, value: unknown, options: unknown): AsyncGenerator<unknown, void> {
  const signal = (options as WaitOptions | undefined)?.signal;
  let unconsumed = 0;
  let wake: (() => void) | undefined;
  const abort = (): void => wake?.();
  const timer = interval(ambient, delay, () => {
    unconsumed += 1;
    wake?.();
  });
  if ((options as WaitOptions | undefined)?.ref === false) timer.unref();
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

/** Node itself rejects such options, before it starts a timer. */
function areWrong(options: unknown): boolean {
  if (options === undefined) return false;
  if (typeof options !== 'object' || options === null) return true;
  const { signal, ref = true } = options as Readonly<Record<string, unknown>>;
  return typeof ref !== 'boolean' || (signal !== undefined && memberOf(signal, 'aborted') === undefined);
}

const SLEEP = 'use platform.clock.sleep';

const promised = {
  setTimeout: {
    kind: 'served',
    api: 'timers/promises.setTimeout',
    remedy: SLEEP,
    passes: (args) => areWrong(args[2]),
    serve: ({ ambient, args: [millis, value, options] }) => wait(ambient, timeout, millis, value, options),
  },
  setImmediate: {
    kind: 'served',
    api: 'timers/promises.setImmediate',
    remedy: 'use platform.clock.sleep(0)',
    passes: (args) => areWrong(args[1]),
    serve: ({ ambient, args: [value, options] }) => wait(ambient, immediate, 0, value, options),
  },
  setInterval: {
    kind: 'served',
    api: 'timers/promises.setInterval',
    remedy: 'use platform.clock.sleep in a loop',
    passes: (args) => areWrong(args[2]),
    serve: ({ ambient, args: [millis, value, options] }) => ticks(ambient, millis, value, options),
  },
} as const satisfies Record<string, Rule>;

/** `util.promisify(setTimeout)` returns the function with a promise from this property. */
const PROMISIFY = Symbol.for('nodejs.util.promisify.custom');

const timers: Record<string, Rule> = {
  setTimeout: { ...startTimer('setTimeout', timeout), carries: { [PROMISIFY]: promised.setTimeout } },
  setInterval: startTimer('setInterval', interval),
  setImmediate: { ...startTimer('setImmediate', immediate), carries: { [PROMISIFY]: promised.setImmediate } },
  clearTimeout: clearTimer('clearTimeout', Timeout),
  clearInterval: clearTimer('clearInterval', Timeout),
  clearImmediate: clearTimer('clearImmediate', Immediate),
};

const nodesScheduler = (): unknown => memberOf(builtin('timers/promises'), 'scheduler');

/** Node itself rejects another receiver. */
const ofScheduler =
  (serve: Serve): Serve =>
  (call) =>
    call.receiver === nodesScheduler() ? serve(call) : Reflect.apply(call.original, call.receiver, call.args);

const scheduler: Record<string, Rule> = {
  wait: {
    kind: 'served',
    api: 'scheduler.wait',
    remedy: SLEEP,
    passes: (args) => areWrong(args[1]),
    serve: ofScheduler(({ ambient, args: [millis, options] }) => wait(ambient, timeout, millis, undefined, options)),
  },
  yield: {
    kind: 'served',
    api: 'scheduler.yield',
    remedy: 'use platform.clock.sleep(0)',
    serve: ofScheduler(({ ambient }) => wait(ambient, immediate, 0, undefined, undefined)),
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
      const abort = (): void => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
      const context = asyncContext('Timeout');
      const fire = context === undefined ? abort : (): void => void context.runInAsyncScope(abort, undefined);
      new Timeout(ambient, Math.trunc(Number(millis)), false, fire).unref();
      return controller.signal;
    },
  },
};

export const timerSections: readonly Section[] = [
  rules('globalThis', () => globalThis, timers),
  rules('timers', () => builtin('timers'), timers),
  rules('timers/promises', () => builtin('timers/promises'), promised),
  rules('scheduler', () => prototypeOf(nodesScheduler()), scheduler),
  rules('AbortSignal', () => globalObject('AbortSignal'), abortSignal),
];
