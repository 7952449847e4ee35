/**
 * Quiescence: after an event's callback, every microtask that it caused runs before the next event. Node can drain them in place, with
 * `process._tickCallback`, which Node itself calls between macrotasks. Where that is absent or does not drain, each event gets its own
 * macrotask, which Node runs after all microtasks. Both give the same order.
 */

/** Drains all microtasks before it returns. Works only outside of a microtask. */
export type InPlaceDrain = () => void;

interface NodeProcess {
  _tickCallback?: () => void;
}

/** Stored at load time, before a guard replaces the globals. */
const { queueMicrotask, setImmediate } = globalThis;

/** Runs `callback` in its own macrotask. */
export const macrotask = (callback: () => void): void => void setImmediate(callback);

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
  const host = globalThis.process as NodeProcess;
  const tick = host._tickCallback;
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
