/** Files that Git ignores are private, so their long values must reach no report. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, extname, join, relative, sep } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { addSecret } from '../core/secrets/known-secrets.js';
import { longPartsOf, randomWordsIn } from '../core/secrets/long-values.js';
import { isEnvFile, variablesIn } from './env-files.js';
import { projectFolder } from './loader/project-folder.js';

/** Packages are public. `races` masks the credentials of its descriptions and recordings itself, and its findings need their other values. */
const NOT_PRIVATE = /(?:^|\/)(?:node_modules|\.kelpie-dst)\/|\.races\.\w+$/;
const CODE = /^\.[cm]?[jt]sx?$/;
const SETTINGS = /^(?:\.(?:json[c5]?|ya?ml|toml|ini|conf|cfg|properties|vars|tfvars))?$/;
const QUOTED = /(["'`])((?:(?!\1)[^\\\n]|\\.)*)\1/g;
const NAME_OF_LINE = /^\s*(?:- |export )?(?:[\w.@/:-]+?\s*(?:=|:(?!\/\/))\s*)?/;
const COMMENT = /^\s*(?:#|;|\/\/ ).*|\s#\s.*/;
/** A file with more is a data set. */
const VALUES_PER_FILE_MAX = 5_000;

const posix = (from: string, path: string): string => relative(from, path).replaceAll(sep, '/');
const textOf = (path: string): string => contentOf(path)?.toString() ?? '';
const isRepository = (directory: string): boolean => existsSync(join(directory, '.git'));

interface Rules {
  readonly directory: string;
  readonly patterns: Ignore;
}

const rulesByDirectory = new Map<string, readonly Rules[]>();

/** The nearest come first. Git is not asked, because a copy of a project, such as that in a container, often has no repository. */
function rulesIn(directory: string): readonly Rules[] {
  const known = rulesByDirectory.get(directory);
  if (known !== undefined) return known;
  const isTop = isRepository(directory) || dirname(directory) === directory;
  const ofUser = join(process.env['XDG_CONFIG_HOME'] ?? join(homedir(), '.config'), 'git', 'ignore');
  const lists = [...(isRepository(directory) ? [ofUser, join(directory, '.git', 'info', 'exclude')] : []), join(directory, '.gitignore')];
  const patterns = ignore({ allowRelativePaths: true }).add(lists.map(textOf).join('\n'));
  // A project in an ignored directory, such as `tmp/`, is not private as a whole.
  const project = posix(directory, projectFolder(process.cwd()));
  const hidesProject = project !== '' && !project.startsWith('..') && patterns.ignores(`${project}/`);
  const rules = hidesProject ? [] : [{ directory, patterns }, ...(isTop ? [] : rulesIn(dirname(directory)))];
  rulesByDirectory.set(directory, rules);
  return rules;
}

/** @param suffix `/` for a directory */
function isIgnored(path: string, suffix = ''): boolean {
  const verdicts = rulesIn(dirname(path)).map(({ directory, patterns }) => patterns.test(posix(directory, path) + suffix));
  return verdicts.find(({ ignored, unignored }) => ignored || unignored)?.ignored === true;
}

const quotedIn = (text: string): readonly string[] => [...text.matchAll(QUOTED)].map(([, , inner = '']) => inner);

function stringsOfJson(text: string): readonly string[] | undefined {
  const strings: string[] = [];
  try {
    JSON.parse(text, (_, value: unknown) => typeof value === 'string' && strings.push(value));
    return strings;
  } catch {
    return undefined;
  }
}

function valuesOfLine(line: string): readonly string[] {
  const value = line.replace(COMMENT, '').replace(NAME_OF_LINE, '');
  return /^[["'{]/.test(value) ? quotedIn(value) : [value];
}

/** The values of a file of settings. Undefined for code and documents, whose messages and statements reports must show. */
function settingsIn(path: string, text: string): readonly string[] | undefined {
  const extension = extname(path);
  if (isEnvFile(basename(path))) return variablesIn(Buffer.from(text)).map(([, value]) => value);
  // Compiled code lies in an ignored directory, or has calls.
  if (CODE.test(extension)) return isIgnored(dirname(path), '/') || text.replace(QUOTED, '').includes('(') ? undefined : quotedIn(text);
  const lines = text.trim().split(/\r?\n/);
  if (SETTINGS.test(extension)) return stringsOfJson(text) ?? lines.flatMap(valuesOfLine);
  return lines.length === 1 ? lines : undefined;
}

/** Undefined for what no run can have read either. A pipe would block. */
function contentOf(path: string): Buffer | undefined {
  try {
    return statSync(path).isFile() ? readFileSync(path) : undefined;
  } catch {
    return undefined;
  }
}

/** Empty unless Git ignores the file. @param path an absolute one */
export function privateValuesIn(path: string, content?: Buffer): readonly string[] {
  if (NOT_PRIVATE.test(path.replaceAll(sep, '/')) || !isIgnored(path)) return [];
  const bytes = content ?? contentOf(path);
  if (bytes === undefined || bytes.includes(0)) return [];
  const text = new TextDecoder().decode(bytes);
  const random = (CODE.test(extname(path)) ? quotedIn(text) : [text]).flatMap(randomWordsIn);
  return [...new Set([...(settingsIn(path, text) ?? []).flatMap(longPartsOf), ...random])].slice(0, VALUES_PER_FILE_MAX);
}

const noted = new Set<string>();

/** For each real file that a run reads or imports. Call it outside the guard. */
export function notePrivateValues(path: string, content?: Buffer): void {
  if (noted.has(path)) return;
  noted.add(path);
  for (const value of privateValuesIn(path, content)) addSecret(value, posix(projectFolder(process.cwd()), path));
}
