#!/usr/bin/env node
/** The program `kelpie-dst`. It loads the commands only if the build has not prepared the output. */
import { preparedOutput } from './commands/prepared-output.js';

// A pipe that closes early, such as `| head`, is no error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit();
});

const prepared = preparedOutput(process.argv.slice(2));
if (prepared === undefined) await import('./commands/command-line.js');
else process.stdout.write(prepared);
