// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { nextTick } from 'node:process';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { macrotask } from './drain.js';
import { RejectionCatcher } from './rejections.js';

/** Node's own function that drains ticks and microtasks, as the kernel uses it. */
const drain = (process as unknown as { _tickCallback(): void })._tickCallback;

const savedQueueMicrotask = queueMicrotask;

let caught: { readonly reason: unknown; readonly promise: Promise<unknown> | undefined; readonly inside: boolean }[] = [];
/** Whether the step under test is running. In a kernel, this decides to whom an error belongs. */
let inside = false;
const answer = { mine: true };
const catcher = new RejectionCatcher((reason, promise) => {
  if (!answer.mine) return false;
  caught.push({ reason, promise, inside });
  return undefined;
});

/** Events that reach the host's listeners meanwhile. The test runner has its own listeners besides them. */
let received: string[] = [];
const hostListeners = {
  unhandledRejection: (reason: unknown) => void received.push(`unhandledRejection ${String(reason)}`),
  rejectionHandled: () => void received.push('rejectionHandled'),
  uncaughtException: (error: unknown) => void received.push(`uncaughtException ${String(error)}`),
} as const;

/** Runs steps one after another and drains each before the next. Like the kernel, it runs outside of all microtasks. */
function steps(...bodies: (() => void)[]): Promise<void> {
  return new Promise((resolve, reject) => {
    macrotask(() => {
      try {
        // Vitest may have sent a message since the test began.
        catcher.check();
        for (const body of bodies) {
          inside = true;
          body();
          drain.call(process);
          inside = false;
        }
        resolve();
      } catch (error) {
        reject(error);
      } finally {
        inside = false;
      }
    });
  });
}

const turn = (): Promise<void> => new Promise((resolve) => macrotask(resolve));

beforeEach(() => {
  caught = [];
  received = [];
  answer.mine = true;
  for (const [event, listener] of Object.entries(hostListeners)) process.on(event, listener);
  catcher.install();
});

afterEach(() => {
  catcher.uninstall();
  for (const [event, listener] of Object.entries(hostListeners)) process.off(event, listener);
});

describe('an unhandled rejection', () => {
  it('is caught within its step, and does not reach the host', async () => {
    const error = new Error('lost');
    let promise: Promise<unknown> | undefined;
    await steps(() => {
      promise = Promise.reject(error);
    });
    expect(caught).toEqual([{ reason: error, promise, inside: true }]);
    await turn();
    expect(received).toEqual([]);
  });

  it('is also caught if the platform drains by itself', async () => {
    void Promise.reject(new Error('lost'));
    await turn();
    expect(caught.map(({ reason }) => String(reason))).toEqual(['Error: lost']);
    expect(received).toEqual([]);
  });

  it('is not reported if a handler is attached later in the same step', async () => {
    await steps(() => {
      const byMicrotask = Promise.reject(new Error('a'));
      const byTick = Promise.reject(new Error('b'));
      void Promise.resolve()
        .then(() => undefined)
        .then(() => byMicrotask.catch(() => undefined));
      process.nextTick(() => queueMicrotask(() => void byTick.catch(() => undefined)));
    });
    expect(caught).toEqual([]);
  });

  it('is reported if a handler is attached in a later step, and the host does not learn of that handler', async () => {
    let promise: Promise<unknown> = Promise.resolve();
    await steps(
      () => {
        promise = Promise.reject(new Error('late'));
      },
      () => void promise.catch(() => undefined),
    );
    await turn();
    expect(caught).toHaveLength(1);
    expect(received).toEqual([]);
  });

  it('goes to the host if it is declined, and so does the event of its late handler', async () => {
    answer.mine = false;
    // Otherwise the test runner would fail this test, as it should for its own rejections.
    const others = process.listeners('unhandledRejection').filter((listener) => listener !== hostListeners.unhandledRejection);
    for (const listener of others) process.off('unhandledRejection', listener);
    try {
      let promise: Promise<unknown> = Promise.resolve();
      await steps(
        () => {
          promise = Promise.reject(new Error('of the host'));
        },
        () => void promise.catch(() => undefined),
      );
      await turn();
    } finally {
      for (const listener of others) process.on('unhandledRejection', listener);
    }
    expect(caught).toEqual([]);
    expect(received).toEqual(['unhandledRejection Error: of the host', 'rejectionHandled']);
  });
});

describe('an error from a callback that the platform calls', () => {
  const sources: Record<string, () => void> = {
    nextTick: () => process.nextTick(() => fail()),
    'nextTick with arguments': () => process.nextTick((text: string) => fail(text), 'thrown'),
    'nextTick by its named import': () => nextTick(() => fail()),
    queueMicrotask: () => queueMicrotask(() => fail()),
    'a queueMicrotask that was saved before': () => savedQueueMicrotask(() => fail()),
    'a microtask of a tick': () => process.nextTick(() => queueMicrotask(() => fail())),
    'a listener of an EventTarget': () => {
      const target = new EventTarget();
      target.addEventListener('x', () => fail());
      target.dispatchEvent(new Event('x'));
    },
    'a listener of an AbortSignal': () => {
      const controller = new AbortController();
      controller.signal.addEventListener('abort', () => fail());
      controller.abort();
    },
    'a stream without a listener': () => void new Readable({ read: () => undefined }).destroy(new Error('thrown')),
  };
  const fail = (text = 'thrown'): never => {
    throw new Error(text);
  };

  it.each(Object.entries(sources))('is caught within its step: %s', async (_name, source) => {
    let others = 0;
    await steps(() => {
      source();
      process.nextTick(() => others++);
      queueMicrotask(() => others++);
    });
    // If an error has left a tick, Node aborts the process here, with this test.
    await turn();
    expect(caught.map(({ reason, inside: within }) => [String(reason), within])).toEqual([['Error: thrown', true]]);
    expect(caught[0]?.promise).toBeUndefined();
    expect(others).toBe(2);
    expect(received).toEqual([]);
  });

  it('leaves the callback if it is declined', async () => {
    answer.mine = false;
    const others = process.listeners('uncaughtException').filter((listener) => listener !== hostListeners.uncaughtException);
    for (const listener of others) process.off('uncaughtException', listener);
    try {
      process.nextTick(() => fail('of the host'));
      await turn();
    } finally {
      for (const listener of others) process.on('uncaughtException', listener);
    }
    expect(caught).toEqual([]);
    expect(received).toEqual(['uncaughtException Error: of the host']);
  });

  it('lets the platform reject callbacks that are not functions', () => {
    expect(() => process.nextTick('text' as never)).toThrow(TypeError);
    expect(() => queueMicrotask('text' as never)).toThrow(TypeError);
  });

  it('passes arguments on as the platform does', async () => {
    const seen: unknown[] = [];
    await steps(() => process.nextTick((...args: unknown[]) => seen.push(...args), 1, 'two'));
    expect(seen).toEqual([1, 'two']);
  });
});

describe('uninstalling', () => {
  const state = (): unknown[] => [
    Object.getOwnPropertyDescriptor(process, 'emit'),
    Object.getOwnPropertyDescriptor(process, 'nextTick'),
    Object.getOwnPropertyDescriptor(globalThis, 'queueMicrotask'),
    nextTick,
    process.rawListeners('unhandledRejection'),
  ];

  // The test runner has set its own emit on process. Without it, process inherits one.
  const ofRunner = Reflect.getOwnPropertyDescriptor(process, 'emit');
  const own = function (this: NodeJS.Process, ...args: unknown[]): unknown {
    return Reflect.apply(Reflect.get(Object.getPrototypeOf(process) as object, 'emit') as () => unknown, this, args);
  };

  function withEmit(descriptor: PropertyDescriptor | undefined): void {
    Reflect.deleteProperty(process, 'emit');
    if (descriptor !== undefined) Object.defineProperty(process, 'emit', descriptor);
  }

  it.each([
    ['inherits its emit', undefined],
    ['has an emit of its own', { value: own, configurable: true, enumerable: false, writable: true }],
  ])('restores everything exactly if process %s', async (_name, emit) => {
    catcher.uninstall();
    withEmit(emit);
    try {
      const before = state();
      catcher.install();
      const during = state();
      for (const index of [0, 1, 2, 3]) expect(during[index]).not.toEqual(before[index]);
      // The host's listeners are still registered.
      expect(during[4]).toEqual(before[4]);
      expect(process.emit('unhandledRejection', new Error('direct'), Promise.resolve())).toBe(true);
      expect(process.emit('SIGUSR2')).toBe(false);
      const calls: number[] = [];
      process.nextTick(() => calls.push(1));
      catcher.uninstall();
      catcher.uninstall();
      const after = state();
      expect(after).toEqual(before);
      expect(after[3]).toBe(before[3]);
      expect(Reflect.getOwnPropertyDescriptor(process, 'emit')?.value).toBe(emit?.value);
      await turn();
      expect(calls).toEqual([1]);
      expect(caught).toHaveLength(1);
    } finally {
      catcher.uninstall();
      withEmit(ofRunner);
    }
  });

  it('refuses a second one in the thread', () => {
    const other = new RejectionCatcher(() => undefined);
    expect(() => other.install()).toThrow(/installed in this thread already/);
    other.uninstall();
    expect(Object.hasOwn(process, 'emit')).toBe(true);
  });
});
