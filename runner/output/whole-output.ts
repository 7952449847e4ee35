/** Node writes to a redirected stdout with one system call and ignores a short write, so `--json > report.json` could be cut without an error. */
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { EXIT } from '../../src/core/run.js';
import { remedyOf } from '../files/write-whole.js';
import { printError } from './print.js';

/** If stdout is a file that cannot take all output, the command goes on to save its other results, and ends with exit code 2. */
export function writeOutputWhole(): void {
  // Pipes and terminals are sockets.
  if ((process.stdout as object) instanceof Socket) return;
  let isCut = false;
  process.stdout._write = (chunk: Uint8Array, _encoding, done) => {
    try {
      if (!isCut) writeFileSync(process.stdout.fd, chunk);
    } catch (error) {
      isCut = true;
      process.once('exit', () => {
        process.exitCode = EXIT.usage;
        printError(`the output is incomplete: ${(error as Error).message}; ${remedyOf(error)}`);
      });
    }
    done();
  };
}
