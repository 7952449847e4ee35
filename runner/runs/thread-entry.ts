/** The first module in the worker of a `WatchedThread`. It loads the module of each order through the compile cache, and posts its result. */
import { type MessagePort, workerData } from 'node:worker_threads';
import { useCompileCache } from '../files/compile-cache.js';
import { preparation, Progress } from './progress.js';

export interface Task {
  /** The URL of a module whose default export is a `TakeOrder`. */
  readonly module: string;
  readonly order: object;
  readonly progress: SharedArrayBuffer;
}

/** `notify` sends a message to the main thread before the result. */
type TakeOrder = (order: object, progress: Progress, notify: (notice: unknown) => void) => unknown;

export type FromThread =
  | { readonly kind: 'notice'; readonly notice: unknown }
  | { readonly kind: 'answered'; readonly answer: unknown }
  /** The fields are separate, because a cloned error loses its name. */
  | { readonly kind: 'threw'; readonly error: Error };

// Not `parentPort`, which the modules of a project may use.
const port = workerData as MessagePort;
const post = (message: FromThread): void => port.postMessage(message);

function fieldsOf(thrown: unknown): Error {
  const { name, message, stack = '', cause } = thrown instanceof Error ? thrown : new Error(String(thrown));
  return { name, message, stack, ...(typeof cause === 'string' && { cause }) };
}

async function perform(task: Task): Promise<FromThread> {
  const progress = new Progress(task.progress);
  preparation.progress = progress;
  const { default: take } = (await import(task.module)) as { readonly default: TakeOrder };
  return { kind: 'answered', answer: await take(task.order, progress, (notice) => post({ kind: 'notice', notice })) };
}

async function respond(task: Task): Promise<void> {
  // An order that waits for something that cannot happen then ends the thread at once.
  port.unref();
  const result = await perform(task).catch((error: unknown): FromThread => ({ kind: 'threw', error: fieldsOf(error) }));
  port.ref();
  // The thread may be terminated after the result, and output waits here until the main thread requests it.
  if (process.stderr.writableLength > 0) await new Promise((resolve) => process.stderr.write('', resolve));
  post(result);
}

useCompileCache();
port.on('message', (task: Task) => void respond(task));
