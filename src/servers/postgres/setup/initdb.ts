/** The data directory of a new server, from PGlite's `initdb`. That needs several hundred MB, so it runs in a thread that ends afterwards. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Build } from '../binary/builds.js';
import { suspendOptimising } from '../../../node/wasm-flags.js';
import type { FileTree } from '../engine/files.js';
import { SETUP_MICROS } from '../../schema/schema.js';
import { DATA_DIRECTORY } from '../engine/machine.js';
import { resultOfThread } from '../../schema/thread.js';

/** Without a postmaster, new tables would get OIDs below 16384. PostgreSQL takes those for its own, and ignores their row security. */
const SKIP_SYSTEM_OIDS = "do $$ begin while pg_nextoid('pg_am', 'oid', 'pg_am_oid_index') < 16384 loop end loop; end $$";

/** The thread has a fixed clock and fixed random bytes, because both end up in the files. */
const THREAD = `
const { parentPort, workerData: { entry, nowMs, directory } } = require('node:worker_threads');
let counter = 0;
const fill = (view) => {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  for (let at = 0; at < bytes.length; at++) bytes[at] = Math.imul(++counter, 0x9e3779b1) >>> 24;
  return view;
};
require('node:crypto').randomFillSync = crypto.getRandomValues = fill;
Date.now = () => nowMs;
performance.now = () => counter++;
import(entry).then(async ({ PGlite }) => {
  const server = await PGlite.create({ initDbStartParams: ['--wal-segsize=1'] });
  const { FS } = server.Module;
  const tree = new Map();
  const visit = (prefix) => {
    for (const name of FS.readdir(directory + '/' + prefix).filter((one) => one !== '.' && one !== '..').sort()) {
      const path = directory + '/' + prefix + name;
      const isDirectory = FS.isDir(FS.stat(path).mode);
      tree.set(prefix + name, isDirectory ? undefined : FS.readFile(path));
      if (isDirectory) visit(prefix + name + '/');
    }
  };
  await server.exec(${JSON.stringify(SKIP_SYSTEM_OIDS)});
  await server.exec('checkpoint');
  visit('');
  parentPort.postMessage(tree);
});`;

export function initdb({ directory }: Build): Promise<FileTree> {
  const workerData = { entry: pathToFileURL(join(directory, 'index.js')).href, nowMs: SETUP_MICROS / 1_000, directory: DATA_DIRECTORY };
  const resume = suspendOptimising();
  return resultOfThread<FileTree>(THREAD, workerData).finally(resume);
}
