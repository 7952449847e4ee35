#!/usr/bin/env node
/** The program `kelpie-dst`. */
import { writeOutputWhole } from './output/whole-output.js';

writeOutputWhole();
// A pipe that closes early, such as `| head`, is no error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit();
});

await import('./commands/command-line.js');
