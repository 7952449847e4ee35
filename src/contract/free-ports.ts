/**
 * Free TCP ports of this machine, for servers that a test starts later. A port that the system assigns would not do: once it is closed,
 * the system can give it to any other socket, also to one that only connects.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

/** Linux assigns ports from 32,768 on; macOS and Windows from 49,152 on. */
const NEVER_ASSIGNED = { first: 20_000, count: 12_000 };
const HOST = '127.0.0.1';

/** Holds the UDP port of that number until this process ends, so that tests in other processes choose another. */
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const lock = createSocket('udp4').unref();
    lock.once('error', () => lock.close(() => resolve(false))).bind(port, HOST, () => resolve(true));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer().once('error', () => resolve(false));
    probe.listen(port, HOST, () => probe.close(() => resolve(true)));
  });
}

/** `from` says where in the range the search begins. */
export async function freePort(from = randomInt(NEVER_ASSIGNED.count)): Promise<number> {
  const { first, count } = NEVER_ASSIGNED;
  for (let tried = 0; tried < count; tried++) {
    const port = first + ((from + tried) % count);
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
  throw new Error(`none of the ${count} ports from ${first} on is free at ${HOST}`);
}

export const freePorts = (count: number): Promise<readonly number[]> => Promise.all(Array.from({ length: count }, () => freePort()));
