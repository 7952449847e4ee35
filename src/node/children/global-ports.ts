/** Lets Node's own `MessagePort` and `structuredClone` accept simulated ports. */
import { MessagePort } from 'node:worker_threads';
import { SimulatedPort } from '../../sim/guard/channel.js';
import { running } from '../../sim/guard/gate.js';

const nodesClone = globalThis.structuredClone;

function hasInstance(this: unknown, value: unknown): boolean {
  return value instanceof SimulatedPort || Function.prototype[Symbol.hasInstance].call(this, value);
}

function clone(...args: Parameters<typeof structuredClone>): unknown {
  const [value, options] = args;
  const [ambient, transfer] = [running(), options?.transfer];
  const hasPort = Array.isArray(transfer) && transfer.some((one) => one instanceof SimulatedPort);
  return hasPort && ambient !== undefined ? SimulatedPort.pack(value, transfer)(ambient).data : nodesClone(...args);
}

/** Functions to put on shared objects during a run. */
export const FOR_PORTS: readonly (readonly [owner: object, functions: object])[] = [
  [MessagePort, { [Symbol.hasInstance]: hasInstance }],
  [globalThis, { structuredClone: clone }],
];
