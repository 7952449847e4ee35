#!/usr/bin/env node
/** The program `kelpie-dst`. It loads nothing else until the build is current, since the old code may not even load. */
import { fileURLToPath } from 'node:url';
import { whyUnsupported } from '../src/node/node-version.js';
import { ensureCurrentBuild } from './files/current-build.js';

/** `EXIT.usage`. Node's own exit code would be that of a failing seed. */
const CANNOT_RUN = 2;

const tooOld = whyUnsupported(process.versions.node);
if (tooOld !== undefined) {
  process.stderr.write(`kelpie-dst: ${tooOld}\n`);
  process.exit(CANNOT_RUN);
}

try {
  // Unlike the name of a chunk, this path is the same in the next build.
  const start = new URL('./commands/start.js', import.meta.url);
  if (ensureCurrentBuild(fileURLToPath(new URL('../..', import.meta.url)))) await import(start.href);
  else process.exitCode = CANNOT_RUN;
} catch (error) {
  process.stderr.write(`kelpie-dst: the installation is broken (${String(error)}); remove node_modules, and install again\n`);
  process.exitCode = CANNOT_RUN;
}
