import { test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';

/** Does each step, and prints the distinct events that follow. */
const watching = (watch: string, steps: readonly string[]): string => `
  const fs = require('fs'); const { setTimeout: sleep } = require('timers/promises'); const seen = new Set(); const add = (...all) => seen.add(all.join(' '));
  fs.mkdirSync('d/inner', { recursive: true }); fs.writeFileSync('d/a', 'old'); ${watch};
  (async () => { await sleep(100); seen.clear();
    for (const step of [${steps.map((step) => `() => { ${step} }`).join(', ')}]) { step(); await sleep(100); console.log([...seen].join(', ') + '.'); seen.clear(); }
    process.exit(); })();`;

const REPLACE = "fs.writeFileSync('new', ''); fs.renameSync('new', 'd/a')";
const APPEND = "fs.appendFileSync('d/a', 'x')";

test.each(
  Object.entries({
    'a directory': watching("fs.watch('d', add)", [
      "fs.writeFileSync('d/b', 'x')",
      APPEND,
      "fs.chmodSync('d/a', 0o600)",
      "fs.renameSync('d/b', 'd/c')",
      "fs.rmSync('d/c')",
      "fs.writeFileSync('d/inner/x', '')",
      "fs.rmSync('d/inner', { recursive: true })",
    ]),
    'a file, which goes quiet when it is replaced': watching("fs.watch('d/a', add)", [APPEND, REPLACE, APPEND]),
    'a tree': watching("fs.watch('d', { recursive: true }, (_kind, name) => add(name))", ["fs.writeFileSync('d/inner/x', '')"]),
    'an iterator, until it is aborted': watching(
      "const stop = new AbortController(); (async () => { for await (const one of fs.promises.watch('d', { signal: stop.signal })) add(one.eventType, one.filename); })().catch((error) => add(error.name))",
      [APPEND, 'stop.abort()', APPEND],
    ),
    'by polling': watching("fs.watchFile('d/a', { interval: 5 }, (now, before) => add(before.size, now.size))", [
      APPEND,
      "fs.rmSync('d/a')",
      "fs.unwatchFile('d/a'); fs.writeFileSync('d/a', 'x')",
    ]),
    'the changes of another process': `const fs = require('fs'); fs.mkdirSync('d'); const watcher = fs.watch('d', (...all) => console.log(all, watcher.close()));
      require('child_process').spawn(process.execPath, ['-e', 'require("fs").mkdirSync("d/x")']);
      try { fs.watch('none'); } catch (error) { console.log(error.message); }`,
  }),
)('watches as in Node: %s', (_name, program) => expectAsInNode(program));
