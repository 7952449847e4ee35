/** The environment variables that a program's own code reads, as far as its text shows. No value is ever taken from a `.env` file. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourcesOfProgram } from './project-sources.js';

const NAME = '([A-Z][A-Z\\d_]+)';
/** In each, the second group is the beginning of a default. */
const READS = [
  new RegExp(String.raw`\benv(?:\??\.|\[['"])${NAME}\b(?:['"]\])?(\)?\s*(?:\?\?|\|\||[=!]==?))?`, 'g'),
  // As in Strapi, Prisma, AdonisJS, env-var, nconf and the ConfigService of NestJS.
  new RegExp(String.raw`\b(?:env(?:\.\w+)?|nconf\.get|\w*[cC]onfig\w*\.get\w*(?:<\w+>)?)\(\s*['"]${NAME}['"](\s*,)?`, 'g'),
];
const DESTRUCTURED = /\{([^{}]*)\}\s*=\s*process\.env\b(?![.[])/g;
/** The fields of a schema that gets all of `process.env`, as with zod, Joi, envalid or env-schema. */
const PARSES_ALL = /[(,:]\s*process\.env\s*[,)}]|['"](?:env-schema|@fastify\/env)['"]|\bvalidationSchema\b|\bEnv\.schema\./;
const FIELD = new RegExp(String.raw`\b${NAME}:(?:(?=[^\n]*?(default|optional))|)`, 'g');

/** A setting of convict. One whose default is null or empty needs a value. */
const SETTING = new RegExp(String.raw`\{([^{}]*\benv:\s*['"]${NAME}['"][^{}]*)\}`, 'g');
const HAS_DEFAULT = /\bdefault:\s*(?!\s|null|undefined|''|"")/;
/** The package `config` takes the names of variables from this file. */
const MAPPING_OF_CONFIG = 'config/custom-environment-variables.json';
const MAPPED = new RegExp(String.raw`:\s*"${NAME}"`, 'g');

/** By name: whether some read has no default. */
export type Variables = ReadonlyMap<string, boolean>;

function readsIn(text: string): readonly (readonly [name: string, isRequired: boolean])[] {
  const patterns = PARSES_ALL.test(text) ? [...READS, FIELD] : READS;
  const direct = patterns.flatMap((pattern) => [...text.matchAll(pattern)]);
  const listed = [...text.matchAll(DESTRUCTURED)].flatMap(([, names = '']) => [
    ...names.matchAll(/(?:^|,)\s*([A-Z][A-Z\d_]+)\b[^,=]*(=)?/g),
  ]);
  const settings = [...text.matchAll(SETTING)].map(([, fields = '', name = '']) => [name, !HAS_DEFAULT.test(fields)] as const);
  return [...[...direct, ...listed].map(([, name = '', fallback]) => [name, fallback === undefined] as const), ...settings];
}

/** Follows the imports of the entry within the project. */
export function variablesReadBy(entry: string, project: string): Variables {
  const variables = new Map<string, boolean>();
  const mapping = join(project, MAPPING_OF_CONFIG);
  for (const [, name = ''] of existsSync(mapping) ? readFileSync(mapping, 'utf8').matchAll(MAPPED) : []) variables.set(name, false);
  for (const { text } of sourcesOfProgram(entry, project).values())
    for (const [name, isRequired] of readsIn(text)) variables.set(name, isRequired || variables.get(name) === true);
  return variables;
}
