#!/usr/bin/env node
/** The program `kelpie-node`. */
import { whyUnsupported } from '../src/node/node-version.js';

/** The exit code for a wrong configuration, which a restart does not repair either. */
const CANNOT_RUN = 2;

const tooOld = whyUnsupported(process.versions.node);
if (tooOld !== undefined) {
  process.stderr.write(`kelpie-node: ${tooOld}\n`);
  process.exit(CANNOT_RUN);
}

// Node reads the source maps only of modules that are loaded after this call.
process.setSourceMapsEnabled(true);
await import('../src/kelpie/hosting/node-command.js');
