/** The page of all commands and their flags: what `--help` prints. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { GENERATED } from './markdown.js';

/** The command with these words, followed by its subcommands. */
function sectionsOf(root: string, words: readonly string[]): readonly string[] {
  const help = execFileSync(process.execPath, [join(root, 'dist', 'runner', 'cli.js'), ...words, '--help'], { encoding: 'utf8' });
  const name = ['kelpie-dst', ...words].join(' ');
  const [listed = ''] = /^Commands:\n[\s\S]*?\n\n/m.exec(help) ?? [];
  const below = [...listed.matchAll(new RegExp(`^  ${name} ([a-z-]+)`, 'gm'))].map(([, word = '']) => [...words, word]);
  return [`## \`${words.join(' ') || name}\``, '', '```text', help.trimEnd(), '```', '', ...below.flatMap((one) => sectionsOf(root, one))];
}

/** @param root of the repository, after a build */
export const commandsPage = (root: string): string =>
  ['# Commands and flags', '', `${GENERATED} [Commands](cli.md) explains how they behave.`, '', ...sectionsOf(root, [])].join('\n');
