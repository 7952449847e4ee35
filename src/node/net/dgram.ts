/**
 * `node:dgram` on simulated UDP. Node's own class runs on a simulated handle, so it checks arguments and orders events as in production. Only its
 * constructor is replaced, because that makes a real handle.
 */
import dgram from 'node:dgram';
import channels from 'node:diagnostics_channel';
import dns from 'node:dns';
import { addAbortListener, EventEmitter } from 'node:events';
import net from 'node:net';
import type { Call } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { NOT_PROVIDED, unguarded } from '../../sim/guard/gate.js';
import { outOfRange, typeError, wrongType } from '../fs/errors.js';
import { refuse } from '../refusals.js';
import { changedInNode, keyOf, symbolOf } from './internals.js';
import { type Lookup, UdpHandle } from './udp-handle.js';

type Options = Readonly<Record<string, unknown>>;

/** The options that Node keeps in the state of a socket, if its version has them. */
const KEPT = ['reuseAddr', 'reusePort', 'ipv6Only', 'recvBufferSize', 'sendBufferSize', 'receiveBlockList', 'sendBlockList'];
const UINT32_MAX = 2 ** 32 - 1;

/** The private state of a new socket, and its key. */
interface Sample {
  readonly key: symbol;
  readonly state: Options;
}

/** Node forgets the handle of a socket that is closed. */
const handles = new Attached<object, UdpHandle>();
let sample: Sample | undefined;

/** From a real socket. It has no descriptor, since it is never bound. `checkNode` calls this before the first run. */
export function sampleOfSocket(): Sample {
  sample ??= unguarded(() => {
    const socket = dgram.createSocket('udp4');
    const key = symbolOf(socket, 'state symbol') ?? changedInNode('the state of its UDP sockets');
    const state: Options = { ...(Reflect.get(socket, key) as Options), handle: undefined };
    socket.close();
    return { key, state };
  });
  return sample;
}

function checkBufferSize(name: string, size: unknown): void {
  if (typeof size !== 'number') throw wrongType(name, 'of type number', size);
  if (!Number.isInteger(size)) throw outOfRange(name, 'an integer', size);
  if (size < 0 || size > UINT32_MAX) throw outOfRange(name, `>= 0 && <= ${UINT32_MAX}`, size);
}

function checkOptions(kept: Options, { lookup, signal }: Options): void {
  for (const [name, value] of Object.entries(kept).filter(([, given]) => Boolean(given))) {
    if (name.endsWith('BufferSize')) checkBufferSize(`options.${name}`, value);
    if (name.endsWith('BlockList') && !(value instanceof net.BlockList)) throw wrongType(`options.${name}`, 'an net.BlockList', value);
  }
  if (lookup !== undefined && typeof lookup !== 'function') throw wrongType('lookup', 'of type function', lookup);
  if (signal !== undefined && !('aborted' in Object(signal))) throw wrongType('options.signal', 'an instance of AbortSignal', signal);
}

function closeOnAbort(socket: dgram.Socket, handle: UdpHandle, signal: AbortSignal): void {
  const abort = (): void => void (handle.isClosed || socket.close());
  if (signal.aborted) return abort();
  const listening = addAbortListener(signal, abort);
  socket.once('close', () => listening[Symbol.dispose]());
}

const lookupName: Lookup = (host, family, found) => dns.lookup(host, family, found);

/** `dgram.createSocket` and `new dgram.Socket` */
export function createSocket(process: RunningProcess, { args: [given, listener], newTarget }: Call): dgram.Socket {
  const options = (typeof given === 'object' && given !== null ? given : { type: given }) as Options;
  const { key, state } = sampleOfSocket();
  const kept = Object.fromEntries(KEPT.filter((name) => name in state).map((name) => [name, options[name]]));
  checkOptions(kept, options);
  const { type, lookup = lookupName, signal } = options;
  if (type !== 'udp4' && type !== 'udp6') throw typeError('ERR_SOCKET_BAD_TYPE', 'Bad socket type specified. Valid types are: udp4, udp6');

  const socket = Reflect.construct(EventEmitter, [], newTarget ?? dgram.Socket) as dgram.Socket;
  const handle = Object.assign(new UdpHandle(process, type, lookup as Lookup), { [keyOf('owner')]: socket });
  Object.assign(socket, { type, [key]: { ...state, ...kept, handle } });
  if (typeof listener === 'function') socket.on('message', listener as () => void);
  if (signal !== undefined) closeOnAbort(socket, handle, signal as AbortSignal);
  handles.set(socket, handle);
  channels.channel('udp.socket').publish({ socket });
  return socket;
}

/** A method that reaches the network. For a real socket, it stays refused. */
export const socketMethod = ({ original, receiver, args }: Call): unknown =>
  handles.get(receiver as object) === undefined ? NOT_PROVIDED : Reflect.apply(original, receiver, args);

export function bindSocket(process: RunningProcess, call: Call): unknown {
  const [first, second] = call.args;
  const { fd, exclusive, port } = Object(first) as Options;
  if (typeof fd === 'number' && fd > 0) refuse(process, 'dgram.Socket.bind to a descriptor');
  // Node binds a socket in this way before its first `send` or `connect`.
  const isImplicit = port === 0 && exclusive === true && second === null;
  handles.get(call.receiver as object)?.expectBind({ isServer: !isImplicit, isExclusive: Boolean(exclusive) });
  return socketMethod(call);
}
