/** `connect` and `setTimeout` of Node's sockets. Node's own `connect` runs, on a simulated handle. */
import net from 'node:net';
import type { Call } from '../../core/ambient.js';
import { TIMER_MILLIS_MAX } from '../../core/time.js';
import { NOT_PROVIDED } from '../../sim/guard/guard.js';
import { excuse } from '../../sim/guard/escapes.js';
import { through, unguarded } from '../../sim/guard/gate.js';
import { inside, keyOf, normalized, override } from './internals.js';
import { handleOf, SocketHandle, type SocketHost } from './socket-handle.js';

/** The defaults of `connect` that Node keeps for the whole thread. */
export const CONNECT_DEFAULTS = {
  autoSelectFamily: 'AutoSelectFamily',
  autoSelectFamilyAttemptTimeout: 'AutoSelectFamilyAttemptTimeout',
} as const;

export type ConnectDefaults = Partial<Record<keyof typeof CONNECT_DEFAULTS, unknown>>;

/** Lets Node check a new default, and returns it as Node would keep it. */
export function checkedDefault(name: string, value: unknown): unknown {
  return unguarded(() => {
    const [get, set] = ['get', 'set'].map((verb) => Reflect.get(net, `${verb}Default${name}`) as (given?: unknown) => unknown);
    const threads = get?.();
    set?.(value);
    const checked = get?.();
    set?.(threads);
    return checked;
  });
}

export function connect(host: SocketHost, call: Call, defaults: ConnectDefaults): unknown {
  const socket = call.receiver as net.Socket;
  const own = inside(socket);
  const args = normalized<object>(call.args);
  const reinitialize = (handle: object): void =>
    void Reflect.apply(Reflect.get(net.Socket.prototype, keyOf('reinitialize')), socket, [handle]);
  // A socket may connect again after it was closed.
  if (socket.destroyed) Object.assign(own, { _handle: null, _peername: null });
  if (own._handle === null) reinitialize(new SocketHandle(host));
  else if (handleOf(socket) === undefined) return NOT_PROVIDED;
  // For each further address of a name, Node makes a real handle.
  override(socket, keyOf('reinitialize'), (real: { close(): void }) => {
    excuse(real);
    real.close();
    const { consumer, greeted } = handleOf(socket) ?? {};
    reinitialize(Object.assign(new SocketHandle(host), { greeted }));
    if (consumer !== undefined) socket.emit(NEW_HANDLE);
  });
  if (Object.keys(defaults).length > 0) args[0] = { ...defaults, ...args[0] };
  const { host: name } = args[0] as { readonly host?: unknown };
  if (typeof name === 'string') handleOf(socket)?.looksUp(name);
  return through(call.original, socket, [args], undefined);
}

/** A socket emits it when its handle, which had a consumer, is replaced. */
export const NEW_HANDLE = 'kelpie-dst.handle';

/** The timer of a socket is simulated. Node's own one is not, whatever the global functions do. */
export function setSocketTimeout({ original, receiver, args }: Call): unknown {
  const socket = receiver as net.Socket;
  const [millis, callback] = args;
  // Node itself rejects invalid arguments.
  if (typeof millis !== 'number' || !(millis >= 0) || !Number.isFinite(millis)) return NOT_PROVIDED;
  // With a delay, it would first start a timer of its own.
  if (callback !== undefined && typeof callback !== 'function') return original.call(socket, 0, callback);
  if (socket.destroyed) return socket;
  const own = inside(socket);
  const listener = callback as (() => void) | undefined;
  own.timeout = millis;
  clearTimeout((own[keyOf('timer')] as NodeJS.Timeout | null) ?? undefined);
  own[keyOf('timer')] = null;
  if (millis > 0) {
    const fire = (): void => {
      if (!socket.destroyed) own._onTimeout();
    };
    own[keyOf('timer')] = setTimeout(fire, Math.min(millis, TIMER_MILLIS_MAX)).unref();
    if (listener !== undefined) socket.once('timeout', listener);
  } else if (listener !== undefined) socket.removeListener('timeout', listener);
  return socket;
}
