/** Makes Ctrl-C work while the main thread computes for long. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { printableLines } from '../../reports/text.js';
import type { WatchOrder } from './interrupt-thread.js';
import { listenAgain } from './interrupt.js';

const BEAT_MS = 100;

const counter = (): Int32Array => new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

/** Within `interruptible`. If the event loop stands still for over a second after Ctrl-C, this prints the message and ends the process. */
export async function withInterruptWatch<T>(message: string, work: () => Promise<T>): Promise<T> {
  const order: WatchOrder = { beats: counter(), ended: counter(), lastWords: `\n${printableLines(`kelpie-dst: ${message}`)}\n` };
  const thread = new Worker(new URL('./interrupt-thread.js', import.meta.url), { workerData: order, execArgv: [], env: {} });
  // Without the thread, the usual listener has the signal.
  const exited = once(thread, 'exit').catch(() => undefined);
  thread.on('message', () => process.emit('SIGINT'));
  const beat = setInterval(() => Atomics.add(order.beats, 0, 1), BEAT_MS);
  try {
    return await work();
  } finally {
    clearInterval(beat);
    Atomics.store(order.ended, 0, 1);
    Atomics.notify(order.ended, 0);
    await exited;
    listenAgain();
  }
}
