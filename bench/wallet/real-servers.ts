/** Debian's PostgreSQL and Redis on loopback, as child processes. */
import { type ChildProcess, execFileSync, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { UsageError } from '../../src/core/usage-error.js';

const VERSIONS = '/usr/lib/postgresql';
const POLL_MS = 20;

function postgresProgram(name: string): string {
  const latest = (existsSync(VERSIONS) ? readdirSync(VERSIONS) : []).sort((a, b) => Number(a) - Number(b)).at(-1);
  if (latest === undefined) throw new UsageError(`this benchmark needs real servers: apt-get install postgresql redis-server`);
  return join(VERSIONS, latest, 'bin', name);
}

/** PostgreSQL refuses to run as root. */
function postgresUser(): { readonly uid?: number; readonly gid?: number } {
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : {};
}

/** A new data directory, which the caller removes. */
export function initdb(): string {
  const program = postgresProgram('initdb');
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-bench-'));
  const user = postgresUser();
  chownSync(directory, user.uid ?? -1, user.gid ?? -1);
  execFileSync(program, ['--pgdata', directory, '--username', 'postgres', '--auth', 'trust', '--no-sync'], { ...user, cwd: directory });
  return directory;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

async function listens(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  const [{ status }] = await Promise.allSettled([once(socket, 'connect')]);
  socket.destroy();
  return status === 'fulfilled';
}

export interface Server {
  readonly port: number;
  stop(): Promise<void>;
}

/** Resolves when the process listens on the port that it was given. */
export async function startServer(start: (port: number) => ChildProcess): Promise<Server> {
  const port = await freePort();
  const child = start(port);
  await once(child, 'spawn');
  const exited = once(child, 'exit');
  // For PostgreSQL, this signal does not wait for clients.
  const kill = (): void => void child.kill('SIGINT');
  process.once('exit', kill);
  while (!(await listens(port))) {
    if (child.exitCode !== null) throw new Error(`${child.spawnfile} exited with ${child.exitCode}`);
    await setTimeout(POLL_MS);
  }
  const stop = async (): Promise<void> => {
    process.off('exit', kill);
    kill();
    await exited;
  };
  return { port, stop };
}

export async function startPostgres(directory: string): Promise<Server> {
  const options: SpawnOptions = { ...postgresUser(), cwd: directory, stdio: 'ignore' };
  const settings = ['listen_addresses=127.0.0.1', 'unix_socket_directories=', 'fsync=off'].flatMap((one) => ['-c', one]);
  const server = await startServer((port) => spawn(postgresProgram('postgres'), ['-D', '.', '-p', String(port), ...settings], options));
  // It listens before it accepts clients.
  const isReady = async (): Promise<boolean> =>
    (await once(spawn(postgresProgram('pg_isready'), ['-h', '127.0.0.1', '-p', String(server.port)], options), 'exit'))[0] === 0;
  while (!(await isReady())) await setTimeout(POLL_MS);
  return server;
}

export const startRedis = (): Promise<Server> =>
  startServer((port) => spawn('redis-server', ['--bind', '127.0.0.1', '--port', String(port), '--save', ''], { stdio: 'ignore' }));
