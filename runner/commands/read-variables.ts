/** The environment variables that a program's own code reads, as far as its text shows. No value is ever taken from a `.env` file. */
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
const NAME = '([A-Z][A-Z\\d_]+)';
/** In each, the second group is the beginning of a default. */
const READS = [
  new RegExp(String.raw`\benv(?:\??\.|\[['"])${NAME}\b(?:['"]\])?(\)?\s*(?:\?\?|\|\||[=!]==?))?`, 'g'),
  // As in Strapi, Prisma, AdonisJS and the ConfigService of NestJS.
  new RegExp(String.raw`\b(?:env(?:\.\w+)?|\w*[cC]onfig\w*\.get\w*(?:<\w+>)?)\(\s*['"]${NAME}['"](\s*,)?`, 'g'),
];
const DESTRUCTURED = /\{([^{}]*)\}\s*=\s*process\.env\b(?![.[])/g;
/** The fields of a schema that gets all of `process.env`, as with zod or envalid. */
const PARSES_ALL = /[(,]\s*process\.env\s*[,)]/;
const FIELD = new RegExp(String.raw`\b${NAME}:(?:(?=[^\n]*?(default|optional))|)`, 'g');

/** By name: whether some read has no default. */
export type Variables = ReadonlyMap<string, boolean>;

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

function readsIn(text: string): readonly (readonly [name: string, isRequired: boolean])[] {
  const patterns = PARSES_ALL.test(text) ? [...READS, FIELD] : READS;
  const direct = patterns.flatMap((pattern) => [...text.matchAll(pattern)]);
  const listed = [...text.matchAll(DESTRUCTURED)].flatMap(([, names = '']) => [
    ...names.matchAll(/(?:^|,)\s*([A-Z][A-Z\d_]+)\b[^,=]*(=)?/g),
  ]);
  return [...direct, ...listed].map(([, name = '', fallback]) => [name, fallback === undefined]);
}

/** Follows the imports of the entry within the project. A package's command may load any of its files. */
export function variablesReadBy(entry: string, project: string): Variables {
  const byName = LOADED_BY_NAME.flatMap((name) => sourcesBelow(join(project, name)));
  const files = new Set(isPackaged(entry) ? sourcesBelow(project) : [entry, ...byName]);
  const resolution = new Resolution();
  const variables = new Map<string, boolean>();
  for (const file of files) {
    const text = readFileSync(file, 'utf8').replace(COMMENT, '');
    for (const [name, isRequired] of readsIn(text)) variables.set(name, isRequired || variables.get(name) === true);
    for (const [, specifier = ''] of files.size < FILES_MAX ? text.matchAll(SPECIFIER) : []) {
      const found = resolution.find(specifier, file, 'bundler');
      if (found !== undefined && SOURCE.test(found) && !isPackaged(found)) files.add(found);
    }
  }
  return variables;
}
