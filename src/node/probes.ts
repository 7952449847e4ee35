/**
 * The parts of Node that are not public and that the simulation relies on. ARCHITECTURE.md lists them. Where one has changed, a host could
 * behave wrongly without any error, so they are checked before the first simulation of a thread.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import channels from 'node:diagnostics_channel';
import http from 'node:http';
import net from 'node:net';
import timers from 'node:timers';
import { UsageError } from '../core/usage-error.js';
import { loading, memberOf } from '../sim/guard/gate.js';
import { nodesSource } from './http/web-fetch.js';
import { sampleOfSocket } from './net/dgram.js';
import { whyUnsupported } from './node-version.js';
import { binding, hasAllKeys, OTHER_NODE_REMEDY, symbolOf } from './net/internals.js';
import { nodesCallback } from './zlib-streams.js';

/** Taken before a test runner can fake them. */
const { setTimeout, setImmediate, clearTimeout, clearInterval, clearImmediate } = timers;

const hasFunctions = (target: unknown, ...names: readonly string[]): boolean =>
  names.every((name) => typeof memberOf(target, name) === 'function');

function tracksConnections(): boolean {
  const server = new http.Server();
  const begins = server.listeners('listening').find(({ name }) => name === 'setupConnectionsTracking');
  begins?.call(server);
  const [timer, list] = ['connectionsCheckingInterval', 'connections'].map((name): unknown =>
    Reflect.get(server, symbolOf(server, `http.server.${name}`) ?? ''),
  );
  clearInterval(timer as NodeJS.Timeout | undefined);
  return timer !== undefined && hasFunctions(list, 'all', 'idle', 'active');
}

function timersShowCallbacks(): boolean {
  const callback = (): void => undefined;
  const [timeout, immediate] = [setTimeout(callback, 2), setImmediate(callback)];
  const areShown =
    memberOf(timeout, '_onTimeout') === callback &&
    memberOf(timeout, '_idleTimeout') === 2 &&
    memberOf(immediate, '_onImmediate') === callback;
  clearTimeout(timeout);
  clearImmediate(immediate);
  return areShown && memberOf(timeout, '_onTimeout') !== callback && memberOf(immediate, '_destroyed') === true;
}

function channelsShowListeners(): boolean {
  const channel = channels.channel(Symbol('probe'));
  const [listener, store] = [(): void => undefined, new AsyncLocalStorage()];
  channel.subscribe(listener);
  channel.bindStore(store);
  const areShown = memberOf(memberOf(channel, '_subscribers'), '0') === listener && memberOf(memberOf(channel, '_stores'), 'size') === 1;
  channel.unsubscribe(listener);
  channel.unbindStore(store);
  return areShown;
}

const PROBES: Readonly<Record<string, () => boolean>> = {
  'the handles of sockets': () =>
    hasAllKeys() &&
    hasFunctions(net, '_normalizeArgs') &&
    hasFunctions(net.Server.prototype, '_listen2') &&
    hasFunctions(net.Socket.prototype, '_writeGeneric', '_reset', '_undestroy', '_unrefTimer', '_onTimeout'),
  'the state of UDP sockets': () => 'bindState' in sampleOfSocket().state,
  'the headers of HTTP messages': () =>
    hasFunctions(http.OutgoingMessage.prototype, '_storeHeader') && symbolOf(new http.OutgoingMessage(), 'kOutHeaders') !== undefined,
  'the timeouts of HTTP servers': tracksConnections,
  'the source of fetch': () => nodesSource().length > 0,
  'the native resolver': () => hasFunctions(binding('cares_wrap'), 'getaddrinfo', 'getnameinfo'),
  'the native file functions': () => hasFunctions(binding('fs'), 'open', 'writeFileUtf8', 'mkdir', 'rename', 'unlink'),
  'native streams for http2': () =>
    hasFunctions(memberOf(memberOf(binding('js_stream'), 'JSStream'), 'prototype'), 'readBuffer', 'emitEOF', 'finishWrite'),
  'the streams of zlib': () => typeof nodesCallback() === 'function',
  'the fields of timers': timersShowCallbacks,
  'the subscribers of diagnostics_channel': channelsShowListeners,
};

function passes(probe: () => boolean): boolean {
  try {
    return probe();
  } catch {
    return false;
  }
}

let hasPassed = false;

/** Throws UsageError if this version of Node is too old, or has changed one of the parts. */
export function checkNode(): void {
  if (hasPassed) return;
  const tooOld = whyUnsupported(process.versions.node);
  if (tooOld !== undefined) throw new UsageError(tooOld);
  const changed = loading(() => Object.entries(PROBES).filter(([, probe]) => !passes(probe))).map(([part]) => part);
  hasPassed = changed.length === 0;
  if (hasPassed) return;
  throw new UsageError(
    `Node ${process.version} has changed internals that simulations rely on: ${changed.join(', ')}; ${OTHER_NODE_REMEDY}`,
  );
}
