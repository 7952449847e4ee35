/** Lets Node's own `MessagePort` and `structuredClone` accept simulated ports. */
import { ReadableStream, TransformStream, WritableStream } from 'node:stream/web';
import { MessagePort } from 'node:worker_threads';
import { SimulatedPort } from '../../sim/guard/channel.js';
import { running } from '../../sim/guard/gate.js';

const nodesClone = globalThis.structuredClone;

/** Node would connect a transferred stream by real ports. `pack` refuses that. */
const NEEDS_PORT = [SimulatedPort, ReadableStream, WritableStream, TransformStream] as const;

function hasInstance(this: unknown, value: unknown): boolean {
  return value instanceof SimulatedPort || Function.prototype[Symbol.hasInstance].call(this, value);
}

function clone(...args: Parameters<typeof structuredClone>): unknown {
  const [value, options] = args;
  const [ambient, transfer] = [running(), options?.transfer];
  const needsPort = Array.isArray(transfer) && transfer.some((one) => NEEDS_PORT.some((kind) => one instanceof kind));
  return needsPort && ambient !== undefined ? SimulatedPort.pack(value, transfer)(ambient).data : nodesClone(...args);
}

/** Functions to put on shared objects during a run. */
export const FOR_PORTS: readonly (readonly [owner: object, functions: object])[] = [
  [MessagePort, { [Symbol.hasInstance]: hasInstance }],
  [globalThis, { structuredClone: clone }],
];
