/** The thread that owns one real server and its sockets. It answers one question of the simulation at a time. */
import { workerData } from 'node:worker_threads';
import { messageOf } from '../../core/values.js';
import type { BridgeAnswer, BridgeData } from './bridge.js';
import type { RelayModule } from './relay.js';

type Methods = Readonly<Record<string, (...args: unknown[]) => Promise<unknown>>>;

const { relayUrl, cacheDirectory, port, answered } = workerData as BridgeData;
let relay: Promise<unknown> | undefined;

function post(answer: BridgeAnswer): void {
  port.postMessage(answer);
  Atomics.add(answered, 0, 1);
  Atomics.notify(answered, 0);
}

async function answerTo(question: string): Promise<BridgeAnswer> {
  const [method, ...args] = JSON.parse(question) as [string, ...unknown[]];
  try {
    relay ??= (import(relayUrl) as Promise<RelayModule>).then((module) => module.startRelay(cacheDirectory));
    const methods = (await relay) as Methods;
    return { json: JSON.stringify((await methods[method]?.(...args)) ?? null) };
  } catch (error) {
    return { error: messageOf(error) };
  }
}

port.on('message', (question: string) => void answerTo(question).then(post));
// The simulation is blocked, and would not notice the end of this thread.
process.on('uncaughtException', (error) => post({ error: messageOf(error) }));
