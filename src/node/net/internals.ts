/** The parts of Node's sockets that are not public. A version of Node that lacks one is refused at first use. */
import net from 'node:net';
import { UsageError } from '../../core/usage-error.js';
import { unguarded } from '../../sim/guard/gate.js';
import { SYSTEM_ERRORS } from '../linux/system-errors.js';

export const OTHER_NODE_REMEDY = 'use Node 26, or update kelpie-dst';

export function changedInNode(part: string): never {
  throw new UsageError(`Node ${process.version} has changed ${part}, which simulations rely on; ${OTHER_NODE_REMEDY}`);
}

/** A native module of Node. */
export const binding = <T>(name: 'cares_wrap' | 'fs' | 'js_stream'): T =>
  unguarded(() => (process as unknown as { binding(name: string): T }).binding(name));

export const symbolOf = (target: object, description: string): symbol | undefined =>
  Object.getOwnPropertySymbols(target).find((symbol) => symbol.description === description);

const sampleHandle = {};
const sample = new net.Socket({ handle: sampleHandle, manualStart: true } as unknown as net.SocketConstructorOpts);

const KEYS = {
  /** Of a handle: its socket or server. */
  owner: symbolOf(sampleHandle, 'owner_symbol'),
  timer: symbolOf(sample, 'timeout'),
  lastWriteQueueSize: symbolOf(sample, 'lastWriteQueueSize'),
  /** The three parts of the option `onread`. */
  buffer: symbolOf(sample, 'kBuffer'),
  bufferCallback: symbolOf(sample, 'kBufferCb'),
  bufferMaker: symbolOf(sample, 'kBufferGen'),
  /** The method that gives a socket a new handle for its next address. */
  reinitialize: symbolOf(net.Socket.prototype, 'kReinitializeHandle'),
};

export const hasAllKeys = (): boolean => !Object.values(KEYS).includes(undefined);

export const keyOf = (name: keyof typeof KEYS): symbol => KEYS[name] ?? changedInNode(`the field '${name}' of its sockets`);

const ERROR_NUMBERS = new Map([...SYSTEM_ERRORS].map(([number, [name]]) => [name, number]));

/** The number by which libuv reports an error, such as `ECONNRESET`. */
export const errorNumber = (name: string): number => ERROR_NUMBERS.get(name) ?? changedInNode(`the error ${name}`);

/** An address as `socket.address()` returns it. */
export interface SocketAddress {
  address?: string;
  family?: string;
  port?: number;
}

export const socketAddress = (address: string, port: number): SocketAddress => ({
  address,
  family: address.includes(':') ? 'IPv6' : 'IPv4',
  port,
});

/** Fields of `net.Socket` that Node's types hide. */
export interface SocketInside {
  [key: symbol]: unknown;
  connecting: boolean;
  timeout: number | undefined;
  _handle: object | null;
  _peername: object | null;
  _sockname: object | null;
  _pendingData: unknown;
  _pendingEncoding: string;
  _reset(): void;
  _undestroy(): void;
  _unrefTimer(): void;
  _onTimeout(): void;
}

export const inside = (socket: net.Socket): SocketInside => socket as unknown as SocketInside;

/** Gives an object a property that hides the one of its class. */
export const override = (target: object, key: PropertyKey, value: unknown): void =>
  void Object.defineProperty(target, key, { value, writable: true, configurable: true });

/** The options and the callback of `connect` or `listen`. `net.connect` hands over arguments that are in this form already. */
export const normalized = <Options>(args: readonly unknown[]): [Options, (() => void) | null] =>
  (Array.isArray(args[0]) ? args[0] : (net as unknown as { _normalizeArgs(args: readonly unknown[]): unknown })._normalizeArgs(args)) as [
    Options,
    (() => void) | null,
  ];
