/** The standard output of a node's log. If it is a file on a full disk, the node goes on, and lines wait in memory until there is room. */
import { writeSync } from 'node:fs';
import pino, { type DestinationStream } from 'pino';
import type { NodeId } from '../core/ports.js';

/** Later lines are dropped. */
const WAITING_BYTES_MAX = 16 * 1024 ** 2;
const RETRY_MILLIS = 1_000;
const COMPLAINT_PAUSE_MILLIS = 60_000;

export function logOutput(node: NodeId): DestinationStream {
  // Written synchronously, so that a killed node loses no lines.
  const stream = pino.destination({ dest: 1, sync: true, maxLength: WAITING_BYTES_MAX });
  let retry: NodeJS.Timeout | undefined;
  let complainedAt = Number.NEGATIVE_INFINITY;
  const writeWaiting = (): void => {
    retry = undefined;
    stream.write('');
  };
  stream.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    // The reader has gone, and pino has ended the log.
    if (code === 'EPIPE') return;
    retry ??= setTimeout(writeWaiting, RETRY_MILLIS).unref();
    if (performance.now() - complainedAt < COMPLAINT_PAUSE_MILLIS) return;
    complainedAt = performance.now();
    try {
      writeSync(
        2,
        `kelpie: the log of node ${node} cannot be written (${message}), so its lines wait in memory; check the disk that it is on\n`,
      );
    } catch {
      // Standard error is on the same disk.
    }
  });
  return stream;
}
