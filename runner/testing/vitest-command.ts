/** The command that runs one test of Vitest again. */
import { relative } from 'node:path';
import { pathWord, shellCommand } from '../../reports/shell-command.js';
import type { Seed } from '../../src/core/run.js';

/** Vitest joins the names of suites and tests with a space when it filters, and with ` > ` when it prints. */
const SEPARATOR = ' (> )?';

const literal = (name: string): string => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/**
 * @param names of the enclosing suites, outermost first, and of the test.
 * @param seed undefined runs all seeds and kept cases.
 */
export function vitestCommand(file: string, names: readonly string[], seed: Seed | undefined): string {
  const path = pathWord(relative(process.cwd(), file).replaceAll('\\', '/'));
  // `-t` is a regular expression. If it matches nothing, Vitest skips every test and exits with 0.
  const pattern = `^${names.map(literal).join(SEPARATOR)}$`;
  return shellCommand([...(seed === undefined ? [] : [`KELPIE_SEED=${seed}`]), 'npx', 'vitest', 'run', path, '-t', pattern]);
}
