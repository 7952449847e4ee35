/** A server that `beforeAll` has started listens for real. In each run, a simulated one takes its port and hands it the requests. */
import http from 'node:http';
import net from 'node:net';
import tls from 'node:tls';

const HTTP_EVENTS = ['request', 'upgrade', 'connect', 'checkContinue', 'checkExpectation'];

/** Those of this thread that listen on a port or a path. */
export function listeningServers(): readonly net.Server[] {
  const handles = (process as { _getActiveHandles?(): readonly unknown[] })._getActiveHandles?.() ?? [];
  return handles.filter((one): one is net.Server => one instanceof net.Server && one.listening);
}

function frontOf(real: net.Server): net.Server {
  const httpEvents = HTTP_EVENTS.filter((event) => real.listenerCount(event) > 0);
  if (httpEvents.length === 0) {
    const event = real instanceof tls.Server ? 'secureConnection' : 'connection';
    return net.createServer({ allowHalfOpen: Reflect.get(real, 'allowHalfOpen') === true }, (socket) => real.emit(event, socket));
  }
  // In a simulation, a plain server also serves `https:`.
  const front = http.createServer();
  for (const event of httpEvents) front.on(event, (...args: unknown[]) => real.emit(event, ...args));
  return front;
}

function placeOf(server: net.Server): number | string {
  const address = server.address() as net.AddressInfo | string; // it listens
  return typeof address === 'string' ? address : address.port;
}

/** Call it as the test, in a run. */
export function serveInRun(servers: readonly net.Server[]): void {
  // Fastify listens on each address of localhost with one port.
  const byPlace = new Map(servers.filter(({ listening }) => listening).map((real) => [placeOf(real), real]));
  for (const [place, real] of byPlace) frontOf(real).listen(place);
}
