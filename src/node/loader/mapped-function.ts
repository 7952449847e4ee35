/** Compiles the text of a function so that stack traces use its source map. */
import { Module } from 'node:module';
import { keepPositions } from './source-positions.js';

/** Node forgets a source map with its module. */
const modules = new WeakMap<object, Module>();

/** Stands before the text, on its first line, so that the other lines keep their numbers. */
export const BEFORE_TEXT = 'module.exports = ';

const scripts = new Map<string, string>();

/** The code that V8 has under this name, with its source map at the end. */
export const mappedScript = (filename: string): string | undefined => scripts.get(filename);

/**
 * Compiles as Node does for its own modules, because only then it uses the map.
 * @param comment a `sourceMappingURL` with the map in it
 * @param isOriginal whether the map leads to the content of real files. Only such code has coverage.
 */
export function compileMapped(filename: string, text: string, comment: string, isOriginal = true): unknown {
  const module = new Module(filename) as Module & { _compile(code: string, filename: string): void };
  keepPositions(filename, comment);
  const code = `${BEFORE_TEXT}${text}\n${comment}`;
  // Two scripts with one name cannot be told apart.
  scripts.set(filename, isOriginal && (scripts.get(filename) ?? code) === code ? code : '');
  module._compile(code, filename);
  modules.set(module.exports as object, module);
  return module.exports;
}
