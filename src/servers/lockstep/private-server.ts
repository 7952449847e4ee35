/** A server process in a temporary directory. Both end with the thread that has made them, even if its process is killed. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * The keeper starts the server at the first line of its input, and cleans up at the end of that input, which comes when the owner dies.
 * It closes its own output, so the end of the output means that the server has ended.
 */
const KEEPER = `directory=$1; shift
trap '' HUP INT TERM
if read line; then
  "$@" </dev/null 2>&1 &
  exec >/dev/null
  read line
  kill -9 $!
  wait
fi
rm -rf "$directory"`;

/** The path of a Unix socket has at most 104 bytes on macOS. */
const TEMPORARY_LENGTH_MAX = 55;
const OUTPUT_LENGTH_MAX = 1_500;
/** Real time proves nothing about a server, so this only ends a wait that would never end. */
const PATIENCE_MS = 300_000;
const PAUSE_MS_MAX = 20;

export class PrivateServer {
  readonly directory: string;
  /** Resolves to the end of its output when the process has ended. */
  readonly ended: Promise<string>;
  readonly #keeper: ChildProcessByStdio<Writable, Readable, null>;

  /** Makes the directory. The process begins with `start`. */
  constructor(program: string, argsIn: (directory: string) => readonly string[]) {
    const parent = Buffer.byteLength(tmpdir()) <= TEMPORARY_LENGTH_MAX ? tmpdir() : '/tmp';
    this.directory = mkdtempSync(join(parent, 'kelpie-dst-server-'));
    const args = ['-c', KEEPER, 'kelpie-dst-keeper', this.directory, program, ...argsIn(this.directory)];
    // In a process group of its own, it outlives a signal to that of the owner.
    this.#keeper = spawn('/bin/sh', args, { detached: true, env: { ...process.env, TZ: 'UTC' }, stdio: ['pipe', 'pipe', 'ignore'] });
    this.#keeper.stdin.on('error', () => undefined);

    let output = '';
    this.#keeper.stdout.on('data', (bytes: Buffer) => (output = (output + bytes.toString()).slice(-OUTPUT_LENGTH_MAX)));
    this.ended = new Promise((resolve) => {
      this.#keeper.once('error', (error) => resolve(error.message));
      this.#keeper.stdout.once('close', () => resolve(output.trim()));
    });
  }

  start(): void {
    this.#keeper.stdin.write('\n');
  }

  /** Rejects if the process ends before `work` does. */
  whileStarting<T>(work: Promise<T>): Promise<T> {
    const failure = this.ended.then((output) => Promise.reject(new Error(`the server did not start. Its last output:\n${output}`)));
    return Promise.race([work, failure]);
  }

  remove(): void {
    this.#keeper.stdin.end();
  }
}

/** Polls in real time, which never changes a result. @param what completes "the server has not" */
export async function until<T>(what: string, check: () => Promise<T | undefined | false>): Promise<T> {
  const endMs = Date.now() + PATIENCE_MS;
  for (let pauseMs = 0; Date.now() < endMs; pauseMs = Math.min(pauseMs + 1, PAUSE_MS_MAX)) {
    const result = await check();
    if (result !== undefined && result !== false) return result;
    if (pauseMs > 0) await sleep(pauseMs);
  }
  throw new Error(`the server has not ${what} within ${PATIENCE_MS / 1_000} s of real time`);
}

/** Whether the promise resolves so soon. If not, it is worth asking the server why. */
export function resolvesWithin(promise: Promise<unknown>, ms: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms, false);
    void promise.then(() => resolve(true), reject).finally(() => clearTimeout(timer));
  });
}
