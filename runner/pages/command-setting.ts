/**
 * What the commands of a page need besides their words. A run may depend on the environment, as with `BUG=1`, so the commands set the
 * variables that the user's code names. Pages are sent to others, so only short, plain values get into them.
 */
import { readFile } from 'node:fs/promises';
import { isAbsolute, relative, resolve } from 'node:path';
import type { Plugin } from 'esbuild';
import { isSecretName, masked } from '../../reports/credentials.js';
import type { CommandSetting } from '../../reports/page/page-commands.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { bundledFiles } from '../cases/bundle.js';
import { slashed } from '../cases/case-module.js';
import { isPowerShell } from '../output/shell.js';

const SCRIPT = /\.[cm]?[jt]sx?$/;
/** `env.NAME` and `env['NAME']`, and the names of `{ NAME } = process.env`. */
const READ = /\benv(?:\??\.|(?:\?\.)?\[\s*['"`])(\w+)|\{([^{}]*)\}\s*=\s*(?:process\.)?env\b/g;
/** A switch, a small number, or a word such as `lost-update`. Tokens and passwords mix letters and digits. */
const PLAIN_VALUE = /^(?:\d{0,5}(?:\.\d{1,3})?|[a-z]\d?|[a-z][a-z,_-]{0,39}|[A-Z][A-Z,_-]{0,39})$/;
/** Every shell or test runner sets these, and the commands set their own. */
const SET_ANYWAY = /^(?:HOME|PATH|PWD|USER|LOGNAME|SHELL|TERM|LANG|TMPDIR|VITEST\w*|JEST_\w+|NODE_TEST_CONTEXT|npm_\w+|KELPIE_\w+)$/;

/** These modules and all that they import from the project. */
async function importedBy(entries: readonly string[]): Promise<ReadonlySet<string>> {
  const files = new Set(entries);
  const collecting: Plugin = {
    name: 'collecting',
    setup: (bundler) => bundler.onLoad({ filter: /./ }, ({ path }) => (SCRIPT.test(path) ? void files.add(path) : { loader: 'empty' })),
  };
  const { build } = await import('esbuild');
  const options = {
    bundle: true,
    write: false,
    outdir: '.',
    format: 'esm',
    platform: 'node',
    packages: 'external',
    logLevel: 'silent',
  } as const;
  // An import that only a test runner can resolve fails the build, after the others were followed.
  await build({ ...options, entryPoints: [...entries], plugins: [collecting] }).catch(() => undefined);
  return files;
}

async function namesIn(file: string): Promise<readonly string[]> {
  const source = await readFile(file, 'utf8').catch(() => '');
  return [...source.matchAll(READ)].flatMap(([, name, pattern = '']) => name ?? pattern.match(/\w+/g) ?? []);
}

/**
 * @param modules the files of the test or the simulations
 * @param programs the files that simulated programs have read, relative to the project
 */
export async function commandSetting(modules: readonly string[], programs: readonly string[] = []): Promise<CommandSetting> {
  const project = projectFolder(process.cwd());
  const imported = modules.length === 0 ? [] : [...(await importedBy(modules)), ...bundledFiles()];
  const files = [...imported, ...programs.map((path) => resolve(project, path))];
  const own = [...new Set(files)].filter((path) => SCRIPT.test(path) && !path.includes('node_modules'));
  const named = new Set((await Promise.all(own.map(namesIn))).flat());
  const given = Object.entries(process.env).filter(([name]) => named.has(name) && !SET_ANYWAY.test(name));
  const isPlain = ([name, value = '']: (typeof given)[number]): boolean =>
    PLAIN_VALUE.test(value) && !isSecretName(name) && masked(value) === value;
  const directory = relative(project, process.cwd());
  return {
    variables: Object.fromEntries(given.filter(isPlain).map(([name, value = '']) => [name, value])),
    withheld: given.filter((entry) => !isPlain(entry)).map(([name]) => name),
    directory: isAbsolute(directory) ? '' : slashed(directory),
    isPowerShell: isPowerShell(),
  };
}

const WORD = /(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g;

/** Makes the absolute paths of a command relative, so that it also works in a copy of the project. */
export const withRelativePaths = (command: string): string =>
  command.replace(WORD, (word) => {
    const [, quote = '', path = ''] = /^('?)([^']*)\1$/.exec(word) ?? [];
    return isAbsolute(path) ? `${quote}./${slashed(relative(process.cwd(), path))}${quote}` : word;
  });
