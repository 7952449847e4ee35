/** The files of a program's own code, found by following its imports as text. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isPackaged, Resolution } from '../../src/node/loader/resolution.js';

const FILES_MAX = 2_000;
const SOURCE = /\.(?:[cm]?[jt]s|[jt]sx|prisma)$/;
const NO_PART = /^(?:\.|(?:node_modules|dist|build|coverage|tests?|__tests__|e2e|scripts|public)$)|\.(?:test|spec|sim|races|d)\.\w+$/;
/** Frameworks and the package `config` load these by themselves. */
const LOADED_BY_NAME = ['config', 'prisma'];
const COMMENT = /^\s*(?:\/\/.*|\/\*[^]*?\*\/)/gm;
const SPECIFIER = /\b(?:from|import|require)\s*\(?\s*['"]([^'"\n]+)['"]/g;

export interface ProjectSource {
  /** Without comments. */
  readonly text: string;
  /** The project's files that it imports, by their specifier. */
  readonly imports: ReadonlyMap<string, string>;
}

function sourcesBelow(directory: string, found: string[] = []): readonly string[] {
  const entries =
    statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(directory, { withFileTypes: true }) : [];
  for (const entry of entries.filter(({ name }) => !NO_PART.test(name))) {
    if (found.length >= FILES_MAX) break;
    if (entry.isDirectory()) sourcesBelow(join(directory, entry.name), found);
    else if (entry.isFile() && SOURCE.test(entry.name)) found.push(join(directory, entry.name));
  }
  return found;
}

/** By path, each after a file that imports it. A package's command may load any file of the project. */
export function sourcesOfProgram(entry: string, project: string): ReadonlyMap<string, ProjectSource> {
  const byName = LOADED_BY_NAME.flatMap((name) => sourcesBelow(join(project, name)));
  const files = new Set(isPackaged(entry) ? sourcesBelow(project) : [entry, ...byName]);
  const resolution = new Resolution();
  const sources = new Map<string, ProjectSource>();
  for (const file of files) {
    const text = readFileSync(file, 'utf8').replace(COMMENT, '');
    const imports = new Map<string, string>();
    for (const [, specifier = ''] of files.size < FILES_MAX ? text.matchAll(SPECIFIER) : []) {
      const found = resolution.find(specifier, file, 'bundler');
      if (found === undefined || !SOURCE.test(found) || isPackaged(found)) continue;
      files.add(found);
      imports.set(specifier, found);
    }
    sources.set(file, { text, imports });
  }
  return sources;
}
