/** The page of all commands and their flags: what `--help-all` prints, without its examples. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { COMMANDS } from '../../runner/commands/commands.js';
import { GENERATED } from './markdown.js';

/** All commands have these flags, so only the section of the program lists them. */
const HELP_FLAGS = /^Help:\n[\s\S]*?\n\n/m;

/** The guides show the commands in use. */
const EXAMPLES = /^Examples:\n(?:.+\n)*\n?/m;

const helpOf = (root: string, words: readonly string[]): string =>
  execFileSync(process.execPath, [join(root, 'dist', 'runner', 'cli.js'), ...words, '--help-all'], { encoding: 'utf8' });

const sectionOf = (name: string, help: string): readonly string[] => [
  `## \`${name}\``,
  '',
  '```text',
  help.replace(EXAMPLES, '').trimEnd(),
  '```',
  '',
];

/** The command with these words, followed by its subcommands. */
function sectionsOf(root: string, words: readonly string[]): readonly string[] {
  const help = helpOf(root, words);
  const name = words.join(' ');
  const [listed = ''] = /^Commands:\n[\s\S]*?\n\n/m.exec(help) ?? [];
  const below = [...listed.matchAll(new RegExp(`^  kelpie-dst ${name} ([a-z-]+)`, 'gm'))].map(([, word = '']) => [...words, word]);
  return [...sectionOf(name, help.replace(HELP_FLAGS, '')), ...below.flatMap((one) => sectionsOf(root, one))];
}

/** @param root of the repository, after a build */
export const commandsPage = (root: string): string =>
  [
    '# Commands and flags',
    '',
    `${GENERATED} [Commands](cli.md) explains how they behave. All have the flags under "Help".`,
    '',
    ...sectionOf('kelpie-dst', helpOf(root, [])),
    ...Object.keys(COMMANDS).flatMap((name) => sectionsOf(root, [name])),
  ].join('\n');
