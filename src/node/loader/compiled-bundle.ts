/** A bundle as a function of this thread. Each call evaluates all of its modules anew. */
import { Module } from 'node:module';
import type { Bundle } from './bundling.js';
import { keepPositions } from './source-positions.js';

export type CompiledBundle = (...scope: readonly unknown[]) => Promise<void> | void;

/** Compiles as Node does for its own modules, because only then it uses the source map. @param path of the entry module */
export function compileBundle(path: string, { code, isAsync }: Bundle, parameters: readonly string[]): CompiledBundle {
  const filename = `${path}.bundle.js`;
  const module = new Module(filename) as Module & { _compile(code: string, filename: string): void };
  const map = code.lastIndexOf('//# sourceMappingURL=');
  const [body, comment] = map === -1 ? [code, ''] : [code.slice(0, map), code.slice(map)];
  keepPositions(filename, comment);
  // On the first line, so that the map stays right.
  module._compile(`module.exports = ${isAsync ? 'async ' : ''}function (${parameters.join(', ')}) {${body}\n}\n${comment}`, filename);
  return module.exports as CompiledBundle;
}
