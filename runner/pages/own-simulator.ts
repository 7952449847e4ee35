/**
 * Makes a page able to simulate a user's own module. That works only for code that needs nothing of Node. Whether it does is tried: the bundle
 * runs once without Node's globals, and must give the trace hash of the command.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { BuildFailure, Plugin } from 'esbuild';
import type { SimulationAnswer, SimulationOrder } from '../../reports/page/simulation-order.js';
import type { Run } from '../../src/core/run.js';
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import { PAGE_BUILD } from './page-build.js';

export type OwnSimulator = { readonly script: string } | { readonly why: string };

const TRIAL_MS_MAX = 20_000;
/** Switches and small numbers. Anything else in the environment may be a secret, and pages are sent to others. */
const HARMLESS = /^(?:true|false|\d{1,4})$/;
/** Browsers have none of these. */
const NODE_GLOBALS = [
  'process',
  'Buffer',
  'global',
  'require',
  'module',
  'exports',
  'setImmediate',
  'clearImmediate',
  '__filename',
  '__dirname',
];

const simulatorFile = (name: string): string => fileURLToPath(new URL(`./simulator/${name}`, import.meta.url));

const ownPackage: Plugin = {
  name: 'own-package',
  setup(build) {
    build.onResolve({ filter: /^kelpie-dst$/ }, () => ({ path: simulatorFile('library.js') }));
  },
};

/** @param module path of the module that exports the scenario of the run. */
export async function ownSimulator(module: string, run: Run): Promise<OwnSimulator> {
  const bundled = await bundleFor(module);
  if ('why' in bundled) return bundled;
  const inputs = bundled.script + JSON.stringify(run.case);
  if (withoutSecrets(inputs) !== inputs) return { why: 'its code or its case contains a credential' };
  const answer = await trial(bundled.script, { run: run.case, reproduce: '', normalKnobs: {}, rerun: { possible: true } });
  if (answer.kind === 'refused') return { why: `outside of Node, its code fails: ${answer.reason}` };
  if (answer.run.traceHash !== run.traceHash) return { why: 'outside of Node, its code does something else' };
  return bundled;
}

async function bundleFor(module: string): Promise<OwnSimulator> {
  const { build } = await import('esbuild');
  const environment = Object.fromEntries(Object.entries(process.env).filter(([, value]) => HARMLESS.test(value ?? '')));
  try {
    const { outputFiles } = await build({
      stdin: {
        contents: `import { serveOwn } from ${JSON.stringify(simulatorFile('own-simulator.js'))};\nimport * as own from ${JSON.stringify(resolve(module))};\nserveOwn(own);`,
        resolveDir: resolve('.'),
      },
      ...PAGE_BUILD,
      write: false,
      logLevel: 'silent',
      define: Object.fromEntries([
        ['process.env', '{}'],
        ...Object.entries(environment)
          .filter(([name]) => /^[A-Za-z_]\w*$/.test(name))
          .map(([name, value]) => [`process.env.${name}`, JSON.stringify(value)]),
      ]),
      plugins: [ownPackage],
    });
    return { script: outputFiles[0]?.text ?? '' };
  } catch (error) {
    const [first] = (error as BuildFailure).errors ?? [];
    if (first === undefined) throw error;
    const [, missing = first.text.split('\n')[0]] = /^No matching export in .* for import ("[^"]+")$/.exec(first.text) ?? [];
    return { why: `its code needs more than a browser has: ${missing}` };
  }
}

/** Runs the script in a thread that looks like the worker of a page. */
function trial(script: string, order: SimulationOrder): Promise<SimulationAnswer> {
  const shim = `
    const { parentPort } = require('node:worker_threads');
    globalThis.postMessage = (answer) => parentPort.postMessage(answer);
    const listeners = new Set();
    globalThis.addEventListener = (type, listener) => void (type === 'unhandledrejection' && listeners.add(listener));
    globalThis.removeEventListener = (type, listener) => void listeners.delete(listener);
    process.on('unhandledRejection', (reason, promise) => {
      let isHandled = false;
      const event = { reason, promise, preventDefault: () => void (isHandled = true), stopImmediatePropagation() {} };
      for (const listener of listeners) listener(event);
      if (!isHandled) throw reason;
    });
    // Node 24 loads these classes at their first use, and needs Buffer for that.
    void globalThis.Response;
    for (const name of ${JSON.stringify(NODE_GLOBALS)}) Object.defineProperty(globalThis, name, { value: undefined, configurable: true, writable: true });
    (function (${NODE_GLOBALS.join(', ')}) { ${script}\n })();
    parentPort.on('message', (data) => globalThis.onmessage({ data }));`;
  return new Promise((settle) => {
    const worker = new Worker(shim, { eval: true, stdout: true, stderr: true });
    const end = (answer: SimulationAnswer): void => {
      clearTimeout(timer);
      void worker.terminate().then(() => settle(answer));
    };
    const timer = setTimeout(() => end({ kind: 'refused', reason: `no result within ${TRIAL_MS_MAX / 1_000} s` }), TRIAL_MS_MAX);
    worker.on('message', end);
    worker.on('error', (error) => end({ kind: 'refused', reason: String(error) }));
    worker.postMessage(order);
  });
}
