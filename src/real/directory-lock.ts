/**
 * Keeps a directory for one process at a time. The process listens at a socket in it, which the system closes when the process ends, in whatever
 * way. Node.js has no file locks, and a file with a process id says nothing in containers, where every node has the same one.
 */
import { createHash } from 'node:crypto';
import { lstat, rename, unlink } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PortError } from '../core/ports.js';

/** The socket in the directory. It is no file of the node. */
export const LOCK_NAME = '.kelpie-lock';
/** Systems accept no longer paths for sockets. */
const PATH_BYTES_MAX = 100;
const ANSWER_MS_MAX = 1_000;

export interface DirectoryLock {
  close(): Promise<void>;
}

/**
 * Takes the lock. Errors: PortError `in-use`, which names the owner, and `invalid-argument` if a directory is in its place.
 * @param directory absolute, without symbolic links
 * @param owner for the error of the next process that wants the directory
 */
export function lockDirectory(directory: string, owner: string): Promise<DirectoryLock> {
  const taken = latest.then(() => take(directory, owner));
  latest = taken.catch(() => undefined);
  return taken;
}

/** One at a time in this process, because a lock that a killed process has left is moved aside under the id of the process. */
let latest: Promise<unknown> = Promise.resolve();

async function take(directory: string, owner: string): Promise<DirectoryLock> {
  const [path, other] = pathsOf(directory);
  try {
    return await lockAt(path, directory, owner);
  } catch (error) {
    // Some network file systems have no sockets.
    if (other === undefined || !(error instanceof PortError) || error.code !== 'unavailable') throw error;
    return lockAt(other, directory, owner);
  }
}

async function lockAt(path: string, directory: string, owner: string): Promise<DirectoryLock> {
  const refuse = (other: string): never => {
    throw new PortError('in-use', `the data directory ${directory} is in use by ${other}; give each node a directory of its own`);
  };
  for (;;) {
    const server = await listening(path, owner);
    if (server !== undefined) return { close: () => new Promise((resolve) => server.close(() => resolve())) };
    const other = await ownerAt(path);
    if (other !== undefined) refuse(other);
    if ((await lstat(path).catch(() => undefined))?.isDirectory() === true)
      throw new PortError('invalid-argument', `${path} is a directory, where the node needs a socket as its lock; remove it`);
    // Its process was killed. Another one may be doing the same now, so the socket is moved away, and looked at again before it is deleted.
    const aside = `${path}.${process.pid}`;
    const moved = await rename(path, aside).then(
      () => true,
      () => false,
    );
    if (!moved) continue;
    const late = await ownerAt(aside);
    if (late === undefined) await unlink(aside);
    else {
      await rename(aside, path);
      refuse(late);
    }
  }
}

/** In the directory, so that containers that share it share the lock; otherwise among the temporary files of this machine. */
function pathsOf(directory: string): readonly [string, string?] {
  const name = `kelpie-${createHash('sha256').update(directory).digest('hex').slice(0, 16)}`;
  if (process.platform === 'win32') return [`\\\\.\\pipe\\${name}`];
  const inside = join(directory, LOCK_NAME);
  const outside = join(tmpdir(), `${name}.lock`);
  return Buffer.byteLength(inside) <= PATH_BYTES_MAX ? [inside, outside] : [outside];
}

/** Undefined when there is a socket already. */
function listening(path: string, owner: string): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.end(owner);
    });
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else
        reject(
          new PortError('unavailable', `the data directory cannot be locked at ${path}: ${error.message}; use a directory on a local disk`),
        );
    });
    // It does not keep the process alive.
    server.listen(path, () => resolve(server.unref()));
  });
}

/** The process that listens at the socket; undefined when none does. */
function ownerAt(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    let owner = '';
    const socket = connect(path);
    socket.setEncoding('utf8').setTimeout(ANSWER_MS_MAX, () => {
      // Paused, or too busy to answer.
      socket.destroy();
      resolve('another process');
    });
    socket.on('data', (text: string) => (owner += text));
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(owner === '' ? 'another process' : owner));
  });
}
