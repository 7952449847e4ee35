/** Reads the command line and runs it. Each subcommand is a file in this folder. This file has what they share: how the process ends. */
import { EXIT } from '../../src/core/run.js';
import { printError } from '../output/print.js';
import { catchOutput, ownStream } from '../output/program-output.js';
import { reportFailure, unexpected } from './failure.js';
import { parserOf } from './parser.js';
import { withSourceFiles } from '../runs/source-frames.js';
import { keepPathsExact } from '../output/secret-sources.js';

/** How long a timer or a server that a user's module has started may keep a finished command alive. */
const LINGER_MS = 1_000;
const given = process.argv.slice(2);

// The modules of a user are loaded on this thread too. One that ends the process must not turn the result into a pass.
process.once('exit', endedEarly).on('uncaughtException', uncaught);
try {
  await parseAndCall();
} catch (error) {
  process.exitCode = reportFailure(error, given);
}
const result = process.exitCode;
process.off('exit', endedEarly).prependOnceListener('exit', (code) => {
  if (code === 0) process.exitCode = result;
});
setTimeout(() => {
  // A slow reader of a pipe must still get all output.
  ownStream(process.stdout).write('', () => ownStream(process.stderr).write('', () => process.exit()));
}, LINGER_MS).unref();

/** Node would print the error unmasked. */
function uncaught(error: unknown): void {
  // A user's module handles its own errors.
  if (process.listenerCount('uncaughtException') > 1) return;
  printError(withSourceFiles(unexpected(error)));
  process.exit(process.exitCode || EXIT.usage);
}

function endedEarly(): void {
  printError(
    'the process ended before the command had a result. A module that a simulation or the config imports may have called process.exit(), thrown in a callback, or awaited something that never settles; start such a script as a host, or import only its data',
  );
  process.exitCode = EXIT.usage;
}

async function parseAndCall(): Promise<void> {
  const parser = await parserOf(given, process.stdout.columns);
  await parser
    .middleware(({ help, version }) => {
      // yargs prints these itself.
      if (help !== true && version !== true) catchOutput();
    })
    .middleware(keepPathsExact)
    .parseAsync();
}
