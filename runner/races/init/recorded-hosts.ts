/** The hosts of a recorded description: the servers to which the tests have connected, at the addresses that they used. */
import { isIP } from 'node:net';
import { type Server, serverNamed } from '../../init/draft-servers.js';
import type { Database, Peer } from './journal.js';

const LOOPBACK = /^(?:localhost|(?:::ffff:)?127\.[\d.]+|::1|0\.0\.0\.0)$/;

type Variables = Readonly<Record<string, string>>;

export interface RecordedHost {
  readonly name: string;
  readonly server: Server;
  /** To which the app connects. */
  readonly port: number;
  /** Whether the app finds it on localhost, through the option `ports`. */
  readonly isForwarded: boolean;
  /** An address in the variables that no host can have, so that it must become localhost. */
  readonly replaces?: string;
}

export const namesPort = (env: Variables, { port }: Peer): boolean =>
  Object.values(env).some((value) => new RegExp(String.raw`(?:^|[:=] ?)${port}\b`).test(value));

/** Each test file may start a server on a port of its own. The variables then tell which one belongs to them. */
function usedWith(env: Variables, peers: readonly Peer[]): readonly Peer[] {
  const isMeant = (peer: Peer): boolean => namesPort(env, peer) || peer.port === serverNamed(peer.maker).port;
  return peers.filter((peer) => isMeant(peer) || !peers.some((other) => other.maker === peer.maker && namesPort(env, other)));
}

/**
 * The recorded database first.
 * @param mocked servers that the app needs, although no test has connected to them
 */
export function recordedHosts(
  database: Database,
  peers: readonly Peer[],
  env: Variables,
  mocked: readonly Server[],
): readonly RecordedHost[] {
  const others = usedWith(env, peers).filter(({ maker }) => maker !== database.maker);
  const all = [database, ...others.toSorted((a, b) => a.port - b.port)];
  const hosts: RecordedHost[] = [];
  for (const peer of all) {
    const { maker, host, port } = peer;
    const isLocal = LOOPBACK.test(host);
    // A simulated host runs one server, and gets its address from the simulator.
    const isForwarded = isLocal || isIP(host) !== 0 || all.some((other) => other.host === host && other.port !== port);
    if (isForwarded && hosts.some((other) => other.isForwarded && other.port === port)) continue;
    const usual = peer === database ? 'db' : maker;
    const isTaken = hosts.some(({ name }) => name === usual) || all.some((other) => other.host === usual);
    const name = isTaken ? `${usual}-${port}` : usual;
    hosts.push({
      name: isForwarded ? name : host,
      server: serverNamed(maker),
      port,
      isForwarded,
      ...(isForwarded && !isLocal && { replaces: host }),
    });
  }
  return [...hosts, ...mocked.map((server) => ({ name: server.maker, server, port: server.port, isForwarded: true }))];
}

/** The value of a variable, with localhost for each address that is forwarded. */
export function withForwarded(value: string, hosts: readonly RecordedHost[]): string {
  return value.replace(/(?<=^|\/\/|@|\bhost=)[\w.-]+(?=(?::\d+)?(?:$|[/?&; ]))/g, (word) =>
    hosts.some(({ replaces }) => replaces === word) ? 'localhost' : word,
  );
}
