/** Prepares the process, and then runs the command line. */
import { stopCountingCalls } from '../../src/node/wasm-flags.js';
import { runsOnlyKelpie } from '../cases/only-kelpie.js';
import { useCompileCache } from '../files/compile-cache.js';
import { writeOutputWhole } from '../output/whole-output.js';

// After any change of its flags, V8 compiles Node's own modules again in each thread, which is a twelfth of a run of Kelpie.
if (!runsOnlyKelpie(process.argv.slice(2))) stopCountingCalls();
// The cache is keyed by V8's flags, so it follows their change.
useCompileCache();
writeOutputWhole();
// A pipe that closes early, such as `| head`, is no error. The command goes on, because its files and its exit code still matter.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});
// Nothing could report an error of stderr.
process.stderr.on('error', () => {});

await import('./command-line.js');
