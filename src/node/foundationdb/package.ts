/** The npm package `foundationdb` for a simulated process: its own JavaScript, which the build bundles, over a simulated native layer. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import type { RunningProcess } from '../../core/environment.js';
import { loading } from '../../sim/guard/gate.js';
import { findRoot } from '../call-sites.js';
import { NativeModule } from './native-module.js';

type Evaluate = (...parameters: readonly unknown[]) => void;

const DIRECTORY = '/app/node_modules/foundationdb/dist/lib';
const PARAMETERS = ['module', 'exports', 'require', 'process', 'console', '__dirname'];

let evaluate: Evaluate | undefined;

function compiled(): Evaluate {
  const source = readFileSync(join(findRoot(), 'dist', 'foundationdb.cjs'), 'utf8');
  return compileFunction(source, PARAMETERS, { filename: `${DIRECTORY}/index.js` }) as Evaluate;
}

/** @param builtin finds a module of Node as the process sees it. */
export function foundationdb(running: RunningProcess, builtin: (name: string) => unknown): object {
  evaluate ??= loading(compiled);
  const native = new NativeModule(running);
  const require = (name: string): unknown => (name === 'node-gyp-build' ? () => native : builtin(name));
  const module = { exports: {} };
  evaluate(module, module.exports, require, builtin('process'), builtin('console'), DIRECTORY);
  return module.exports;
}
