/** Waiting on shared memory. The guard passes on only calls that would wait. */
import type { Ambient, Call, ProcessTimer } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import { NOT_PROVIDED, through } from '../../sim/guard/gate.js';
import { wasSent } from '../../sim/guard/packing.js';

interface Waiter {
  readonly byte: number;
  wake(): void;
}

const waiters = new Attached<object, Waiter[]>();

const placeOf = ([given, index]: readonly unknown[]): readonly [memory: object, byte: number] => {
  const array = given as Int32Array;
  return [array.buffer, array.byteOffset + Math.trunc(Number(index ?? 0)) * array.BYTES_PER_ELEMENT];
};

/** Undefined for a wait without a timeout. */
const microsOf = (millis: unknown): number | undefined => (Number.isFinite(Number(millis)) ? Number(millis) * 1_000 : undefined);

/** All simulated threads run on one real thread, so no other one can run, and wake this one, before the call returns. */
function wait({ ambient, args }: Call): unknown {
  const micros = microsOf(args[3]);
  if (micros === undefined || wasSent(placeOf(args)[0])) return NOT_PROVIDED;
  ambient.computes?.(micros);
  return 'timed-out';
}

/** As in Node, the wait does not keep the thread running. */
function waitAsync(ambient: Ambient, args: readonly unknown[]): Promise<string> {
  const [[memory, byte], micros] = [placeOf(args), microsOf(args[3])];
  const list = waiters.get(memory) ?? [];
  waiters.set(memory, list);
  return new Promise((resolve) => {
    let timer: ProcessTimer | undefined;
    const remove = (): void => {
      timer?.cancel();
      if (list.includes(waiter)) list.splice(list.indexOf(waiter), 1);
    };
    const waiter: Waiter = {
      byte,
      wake() {
        remove();
        ambient.after(0, () => resolve('ok'), 'pipe');
      },
    };
    const giveUp = (): void => {
      remove();
      resolve('timed-out');
    };
    if (micros !== undefined) timer = ambient.after(micros, giveUp);
    timer?.keepsRunning?.(false);
    list.push(waiter);
    ambient.onEnded?.(remove);
  });
}

function notify({ original, receiver, args }: Call): number {
  // Checks the arguments.
  through(original, receiver, args, undefined);
  const [memory, byte] = placeOf(args);
  const woken = (waiters.get(memory) ?? []).filter((waiter) => waiter.byte === byte).slice(0, Math.max(0, Number(args[2] ?? Infinity)));
  for (const waiter of woken) waiter.wake();
  return woken.length;
}

/** By the names of their rules in the guard. */
export const ATOMICS: Readonly<Record<string, (call: Call) => unknown>> = {
  'Atomics.wait': wait,
  'Atomics.waitAsync': ({ ambient, args }) => ({ async: true, value: waitAsync(ambient, args) }),
  'Atomics.notify': notify,
};
