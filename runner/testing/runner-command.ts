/** The command that runs a test again. */
import { relative } from 'node:path';
import { pathWord, powerShellCommand, shellCommand } from '../../reports/shell-command.js';
import type { Seed } from '../../src/core/run.js';
import { isPowerShell } from '../output/shell.js';
import { configFlags, runnersCommandLine } from './runner-flags.js';

/** Vitest joins the names of suites and tests with a space when it filters, and with ` > ` when it prints. */
const SEPARATOR = ' (> )?';

const literal = (name: string): string => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

const LOADER_FLAG = /^(?:-r|--import|--require|--(?:experimental-)?loader)(?:=|$)/;

/** The flags without which Node may be unable to load the test, such as `--import tsx`. */
function loaderFlags(): readonly string[] {
  const flags = process.execArgv.flatMap((word, at, all) => {
    if (!LOADER_FLAG.test(word)) return [];
    return word.includes('=') ? word : `${word === '-r' ? '--require' : word}=${all[at + 1]}`;
  });
  // Node's test runner passes each one in both forms.
  return [...new Set(flags)];
}

const vitestWords = (): readonly string[] => ['npx', 'vitest', 'run', ...configFlags(runnersCommandLine())];

/** The words that start the test runner of this process. */
export function runnerWords(): readonly string[] {
  const { env, argv } = process;
  if (env['JEST_WORKER_ID'] !== undefined) return ['NODE_OPTIONS=--experimental-vm-modules', 'npx', 'jest'];
  if (env['VITEST'] !== undefined) return vitestWords();
  if (env['NODE_TEST_CONTEXT'] !== undefined) return ['node', ...loaderFlags(), '--test'];
  return /mocha/.test(argv[1] ?? '') ? ['npx', 'mocha'] : ['node', ...loaderFlags()];
}

/** @param seed undefined runs all seeds and kept cases. */
export function commandOf(words: readonly string[], file: string, seed: Seed | undefined, flags: readonly string[] = []): string {
  const path = pathWord(relative(process.cwd(), file).replaceAll('\\', '/'));
  const format = isPowerShell() ? powerShellCommand : shellCommand;
  return format([...(seed === undefined ? [] : [`KELPIE_SEED=${seed}`]), ...words, path, ...flags]);
}

/** @param names of the enclosing suites, outermost first, and of the test. */
export function vitestCommand(file: string, names: readonly string[], seed: Seed | undefined): string {
  // `-t` is a regular expression. If it matches nothing, Vitest skips every test and exits with 0.
  return commandOf(vitestWords(), file, seed, ['-t', `^${names.map(literal).join(SEPARATOR)}$`]);
}
