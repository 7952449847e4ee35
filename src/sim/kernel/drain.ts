/**
 * Quiescence: after an event's callback, every microtask that it caused runs before the next event. Node can drain them in place, with
 * `process._tickCallback`, which Node itself calls between macrotasks. Where that is absent or does not drain, each event gets its own
 * macrotask, which every platform runs after all microtasks. Both give the same order.
 */

/** Drains all microtasks before it returns. Works only outside of a microtask. */
export type InPlaceDrain = () => void;

interface NodeProcess {
  _tickCallback?: () => void;
}

/** Runs `callback` in its own macrotask. Stored at load time, before a guard replaces the globals. */
export const macrotask: (callback: () => void) => void = chooseMacrotask();

/**
 * Runs `first`, all of its microtasks, and then `second`. In Node nothing else comes between immediates that were set together, so no callback of
 * the host is taken for code of the simulated process.
 */
export const macrotaskPair: (first: () => void, second: () => void) => void =
  'setImmediate' in globalThis
    ? (first, second) => [first, second].forEach((callback) => macrotask(callback))
    : (first, second) =>
        macrotask(() => {
          first();
          macrotask(second);
        });

function chooseMacrotask(): (callback: () => void) => void {
  const host = globalThis as { setImmediate?: (callback: () => void) => unknown };
  if (typeof host.setImmediate === 'function') {
    const setImmediate = host.setImmediate;
    return (callback) => void setImmediate(callback);
  }
  if (typeof MessageChannel === 'function') {
    // Browsers delay nested timers by at least 4 ms, but not messages.
    const channel = new MessageChannel();
    const waiting: (() => void)[] = [];
    (channel.port1 as { onmessage?: () => void }).onmessage = () => waiting.shift()?.();
    const afterNextMessage = (callback: () => void): void => {
      waiting.push(callback);
      channel.port2.postMessage(0);
    };
    // They report a rejection that nobody handled in a task of its own, which the second message lets run first.
    return (callback) => afterNextMessage(() => afterNextMessage(callback));
  }
  const setTimeout = globalThis.setTimeout;
  return (callback) => void setTimeout(callback, 0);
}

const { queueMicrotask } = globalThis;

/**
 * An error leaves the drain only if a `nextTick` was saved before the run. Node's stack of async contexts is unbalanced then, which would abort the
 * process. Node repairs that stack when it reports an uncaught error, so the error is thrown again as one.
 */
const draining = (tick: () => void): InPlaceDrain =>
  function drain(): void {
    try {
      tick();
    } catch (error) {
      queueMicrotask(() => {
        throw error;
      });
      drain();
    }
  };

/** V8 discards the code of the event loop whenever it gets another function. */
let bound: { readonly tick: () => void; readonly drain: InPlaceDrain } | undefined;

/** The in-place drain, if it exists and works: after it returns, a chain of promises must have run. Call this from a macrotask. */
export function inPlaceDrain(): InPlaceDrain | undefined {
  const host = (globalThis as { process?: NodeProcess }).process;
  const tick = host?._tickCallback;
  if (typeof tick !== 'function') return undefined;
  if (bound?.tick !== tick) bound = { tick, drain: draining(tick.bind(host)) };
  const { drain } = bound;
  let depth = 0;
  const chain = async (): Promise<void> => {
    for (let i = 0; i < 3; i++) {
      await Promise.resolve();
      depth++;
    }
  };
  void chain();
  drain();
  return depth === 3 ? drain : undefined;
}
