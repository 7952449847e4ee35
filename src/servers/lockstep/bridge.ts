/** Blocks the simulation while the thread of a relay answers. Call it with access to the real world. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';

/** Longer than the relay's own patience, which gives a better message, and shorter than that of the watchdogs. */
const ANSWER_MS_MAX = 360_000;

export interface BridgeData {
  readonly relayUrl: string;
  readonly cacheDirectory: string;
  readonly port: MessagePort;
  /** Counts the answers. */
  readonly answered: Int32Array;
}

export type BridgeAnswer = { readonly json: string } | { readonly error: string };

/** Beside the other caches of the project, in the `node_modules` that has our dependencies. */
export const cacheDirectory = (): string =>
  join(createRequire(import.meta.url).resolve('zod/package.json'), '..', '..', '.cache', 'kelpie-dst-servers');

export class Bridge {
  /** After an error, the state of its server is unknown. */
  isBroken = false;
  readonly #worker: Worker;
  readonly #port: MessagePort;
  readonly #answered = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

  constructor(relayUrl: URL) {
    const { port1, port2 } = new MessageChannel();
    const workerData: BridgeData = { relayUrl: relayUrl.href, cacheDirectory: cacheDirectory(), port: port2, answered: this.#answered };
    this.#worker = new Worker(new URL('./relay-thread.js', import.meta.url), { workerData, transferList: [port2], execArgv: [] });
    this.#worker.unref();
    this.#port = port1;
  }

  /** @param question the name of a method and its arguments, as a JSON array */
  ask(question: string): string {
    const answer = this.#answerTo(question);
    if ('json' in answer) return answer.json;
    this.isBroken = true;
    void this.#worker.terminate();
    throw new Error(answer.error);
  }

  #answerTo(question: string): BridgeAnswer {
    const before = Atomics.load(this.#answered, 0);
    this.#port.postMessage(question);
    while (Atomics.load(this.#answered, 0) === before) {
      if (Atomics.wait(this.#answered, 0, before, ANSWER_MS_MAX) !== 'timed-out') continue;
      return { error: `the server has neither answered nor begun a known kind of wait within ${ANSWER_MS_MAX / 1_000} s of real time` };
    }
    return receiveMessageOnPort(this.#port)?.message as BridgeAnswer;
  }
}
