#!/usr/bin/env node
/** The program `kelpie-node`. Node reads the source maps only of modules that are loaded after this call. */
process.setSourceMapsEnabled(true);
await import('./real-node/node-command.js');
