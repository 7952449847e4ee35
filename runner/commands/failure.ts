/** What a command prints when it ends with an error, and its exit code. */
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { remedyOf } from '../files/write-whole.js';
import { printError } from '../output/print.js';
import { withSourceFiles } from '../runs/source-frames.js';
import { COMMANDS } from './commands.js';
import { Interrupted } from '../signals/interrupt.js';

/** Returns the exit code. */
export function reportFailure(error: unknown, [asked = '']: readonly string[]): number {
  if (error instanceof Interrupted) {
    printError('interrupted');
    return EXIT.interrupted;
  }
  // yargs throws a YError for its own errors.
  if (error instanceof UsageError || (error instanceof Error && error.name === 'YError')) {
    printError(`${error.message}\nSee 'kelpie-dst ${Object.hasOwn(COMMANDS, asked) ? `${asked} ` : ''}--help'.`);
  } else {
    printError(withSourceFiles(unexpected(error)));
  }
  return EXIT.usage;
}

/** An error of the system has a code, such as EROFS. For any other one, the stack says where it comes from. */
export function unexpected(error: unknown): string {
  if (!(error instanceof Error)) return `the command failed: ${String(error)}`;
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code !== undefined && syscall !== undefined) return `the command failed: ${error.message}; ${remedyOf(error)}`;
  return `the command failed: ${error.stack ?? error.message}`;
}
