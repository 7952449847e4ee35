/** Files that Git ignores are private, so their credentials and long values must reach no report. */
import { type Dirent, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, extname, join, relative, sep } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { addSecret } from '../core/secrets/known-secrets.js';
import { longPartsOf, randomWordsIn } from '../core/secrets/long-values.js';
import { privateCredentialsIn } from '../core/secrets/private-values.js';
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
/** A name and its value in JSON, YAML, TOML, INI or code, and an element of XML. */
const FIELD = /([\w.-]+)["']?[ \t]*[:=][ \t]*(?:(["'`])((?:(?!\2)[^\\\n]|\\.)*)\2|([^\s"'`{[][^\n]*))|<([\w.-]+)>([^<\n]+)</g;
/** These bound the search for files that a test may have read. Settings are small, and lie near the top of their directory. */
const SEARCHED_DIRECTORIES_MAX = 1_000;
const SEARCHED_FILES_MAX = 300;
const SEARCHED_BYTES_MAX = 100_000;
const LEVELS_IN_IGNORED_MAX = 2;
/** A test imports other modules, and an import is seen. To match the patterns for every source would slow each command down. */
const SETTINGS_MODULE = /conf|secret|credential|setting|local|env|key|private/i;
/** Packages, logs, data and the output of builds. */
const NOT_SEARCHED =
  /^(?:node_modules|\.git|\.kelpie-dst)$|\.races\b|\.(?:log|map|html|css|md|sql|csv|har|jsonl|ndjson|tsbuildinfo|d\.ts)$|(?:^|[.-])lock\b/;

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
  const text = lists.filter(existsSync).map(textOf).join('\n');
  const patterns = ignore({ allowRelativePaths: true }).add(text);
  // A project in an ignored directory, such as `tmp/`, is not private as a whole.
  const project = text === '' ? '' : posix(directory, projectFolder(process.cwd()));
  const hidesProject = project !== '' && !project.startsWith('..') && patterns.ignores(`${project}/`);
  const rules = hidesProject ? [] : [...(text === '' ? [] : [{ directory, patterns }]), ...(isTop ? [] : rulesIn(dirname(directory)))];
  rulesByDirectory.set(directory, rules);
  return rules;
}

/** The result takes the name of an entry, with `/` after that of a directory. */
function ignoredIn(parent: string): (name: string) => boolean {
  const rules = rulesIn(parent).map(({ directory, patterns }) => ({
    patterns,
    prefix: directory === parent ? '' : `${posix(directory, parent)}/`,
  }));
  return (name) =>
    rules.map(({ patterns, prefix }) => patterns.test(prefix + name)).find(({ ignored, unignored }) => ignored || unignored)?.ignored ===
    true;
}

/** @param suffix `/` for a directory */
const isIgnored = (path: string, suffix = ''): boolean => ignoredIn(dirname(path))(basename(path) + suffix);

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

function fieldsIn(path: string, text: string): readonly (readonly [name: string, value: string])[] {
  if (isEnvFile(basename(path))) return variablesIn(Buffer.from(text));
  const isCode = CODE.test(extname(path));
  const fields: [string, string][] = [];
  try {
    JSON.parse(
      text,
      (name, value: unknown) => (typeof value === 'string' || typeof value === 'number') && fields.push([name, String(value)]),
    );
    return fields;
  } catch {
    // A secret of Docker or Kubernetes is a file with its name.
    const whole = text.trim().includes('\n') ? [] : [[basename(path, extname(path)), text] as const];
    const named = [...text.matchAll(FIELD)].map(([, name, , quoted, bare = '', element, inner]) => {
      return [name ?? element ?? '', quoted ?? inner ?? (isCode ? '' : bare.replace(COMMENT, '').replace(/,\s*$/, ''))] as const;
    });
    return [...(isCode ? [] : whole), ...named];
  }
}

/** Undefined for what no run can have read either. A pipe would block. */
function contentOf(path: string): Buffer | undefined {
  try {
    return statSync(path).isFile() ? readFileSync(path) : undefined;
  } catch {
    return undefined;
  }
}

const isPrivate = (path: string): boolean => !NOT_PRIVATE.test(path.replaceAll(sep, '/')) && isIgnored(path);

/** @param takes selects among the long values that neither look random nor have the name of a credential. */
function valuesIn(path: string, bytes: Buffer | undefined, takes: (value: string) => boolean): readonly string[] {
  if (bytes === undefined || bytes.includes(0)) return [];
  const text = new TextDecoder().decode(bytes);
  const isCode = CODE.test(extname(path));
  const settings = settingsIn(path, text);
  // Compiled code has the made-up passwords of its tracked sources.
  const fields = isCode && isIgnored(dirname(path), '/') ? [] : fieldsIn(path, text);
  const named = fields.flatMap(([name, value]) => privateCredentialsIn(name, value));
  const random = (isCode ? quotedIn(text) : [text]).flatMap(randomWordsIn);
  return [...new Set([...named, ...(settings ?? []).flatMap(longPartsOf).filter(takes), ...random])].slice(0, VALUES_PER_FILE_MAX);
}

/** Empty unless Git ignores the file. @param path an absolute one */
export const privateValuesIn = (path: string, content?: Buffer): readonly string[] =>
  isPrivate(path) ? valuesIn(path, content ?? contentOf(path), () => true) : [];

function isSmall(path: string): boolean {
  try {
    return statSync(path).size <= SEARCHED_BYTES_MAX;
  } catch {
    return false;
  }
}

function entriesOf(directory: string): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    return [];
  }
}

/** The ignored files of a project, the nearest first, and those that lie directly in the directories above it in its repository. */
function* ignoredFilesAround(project: string): Iterable<string> {
  const above: string[] = [];
  for (let at = project; !isRepository(at) && dirname(at) !== at; at = dirname(at)) above.push(dirname(at));
  const outer = above.some(isRepository) ? above : [];
  const queue = [project, ...outer].map((directory) => ({ directory, ignoredLevels: 0 }));
  for (const { directory, ignoredLevels } of queue) {
    const ignores = ignoredLevels > 0 ? () => true : ignoredIn(directory);
    for (const entry of entriesOf(directory)) {
      const { name } = entry;
      if (NOT_SEARCHED.test(name)) continue;
      if (!entry.isDirectory()) {
        if ((!CODE.test(extname(name)) || (ignoredLevels === 0 && SETTINGS_MODULE.test(name))) && ignores(name))
          yield join(directory, name);
      } else if (queue.length < SEARCHED_DIRECTORIES_MAX && ignoredLevels < LEVELS_IN_IGNORED_MAX) {
        const levels = ignores(`${name}/`) ? ignoredLevels + 1 : 0;
        if (levels > 0 || !outer.includes(directory)) queue.push({ directory: join(directory, name), ignoredLevels: levels });
      }
    }
  }
}

/**
 * A test or its setup may have read any ignored file before the first run. It may as well be the output of a tool, whose sentences and names
 * reports must show. So of its other long values, only those count that have no spaces, and lie outside of ignored directories.
 * @param isForeign false for a file that kelpie-dst has written.
 */
export function noteIgnoredFiles(isForeign: (path: string) => boolean): void {
  const project = projectFolder(process.cwd());
  for (const path of Iterator.from(ignoredFilesAround(project)).filter(isSmall).take(SEARCHED_FILES_MAX).filter(isForeign)) {
    const takes = (value: string): boolean => !/\s/.test(value) && !isIgnored(dirname(path), '/');
    for (const value of valuesIn(path, contentOf(path), takes)) addSecret(value, posix(project, path));
  }
}

const noted = new Set<string>();

/** For each real file that a run reads or imports. Call it outside the guard. */
export function notePrivateValues(path: string, content?: Buffer): void {
  if (noted.has(path)) return;
  noted.add(path);
  for (const value of privateValuesIn(path, content)) addSecret(value, posix(projectFolder(process.cwd()), path));
}
