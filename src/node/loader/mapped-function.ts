/** Compiles the text of a function so that stack traces use its source map. */
import { Module } from 'node:module';
import { keepPositions } from './source-positions.js';

/** Node forgets a source map with its module. */
const modules = new WeakMap<object, Module>();

/** Compiles as Node does for its own modules, because only then it uses the map. @param comment a `sourceMappingURL` with the map in it */
export function compileMapped(filename: string, text: string, comment: string): unknown {
  const module = new Module(filename) as Module & { _compile(code: string, filename: string): void };
  keepPositions(filename, comment);
  // On the first line, so that the map stays right.
  module._compile(`module.exports = ${text}\n${comment}`, filename);
  modules.set(module.exports as object, module);
  return module.exports;
}
