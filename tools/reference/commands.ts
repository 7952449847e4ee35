/** The page of all commands and their flags: what `--help-all` prints, without its examples. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { COMMANDS } from '../../runner/commands/commands.js';
import { GENERATED } from './markdown.js';

/** All commands have these flags, so only the section of the program lists them. */
const HELP_FLAGS = /^Help:\n[\s\S]*?\n\n/m;

/** The guides show the commands in use. */
const EXAMPLES = /^Examples:\n(?:.+\n)*\n?/m;

/** Each has a section of its own. */
const SUBCOMMANDS = /^Commands:\n[\s\S]*?\n\n/m;

/** `cli.md` has them. */
const EXIT_CODES = /^Exit codes: [\s\S]*?\n\n/m;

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
  const [listed = ''] = SUBCOMMANDS.exec(help) ?? [];
  const below = [...listed.matchAll(new RegExp(`^  kelpie-dst ${name} ([a-z-]+)`, 'gm'))].map(([, word = '']) => [...words, word]);
  return [...sectionOf(name, help.replace(HELP_FLAGS, '').replace(SUBCOMMANDS, '')), ...below.flatMap((one) => sectionsOf(root, one))];
}

/** A flag with its description, which may continue on further lines. */
const FLAG = /^ {6}(--[a-z-]+) +(.+(?:\n {8,}.+)*)/gm;
/** A flag that so many commands describe in the same words is described only once. */
const SHARED_COMMANDS_MIN = 3;

const entryOf = (flag: string, description: string): string => `- \`${flag}\`: ${description.replace(/\s+/g, ' ')}`;

function sharedEntries(sections: string): readonly string[] {
  const entries = [...sections.matchAll(FLAG)].map(([, flag = '', description = '']) => entryOf(flag, description));
  return [...new Set(entries)].filter((entry) => entries.filter((other) => other === entry).length >= SHARED_COMMANDS_MIN).sort();
}

/** @param root of the repository, after a build */
export function commandsPage(root: string): string {
  const sections = Object.keys(COMMANDS)
    .flatMap((name) => sectionsOf(root, [name]))
    .join('\n');
  const shared = sharedEntries(sections);
  return [
    '# Commands and flags',
    '',
    `${GENERATED} [Commands](cli.md) explains how they behave, and their exit codes. All have the flags under "Help".`,
    '',
    ...sectionOf('kelpie-dst', helpOf(root, []).replace(EXIT_CODES, '')),
    'Many commands share these flags, and list them below without a description:',
    '',
    ...shared,
    '',
    sections.replace(FLAG, (whole, flag: string, description: string) =>
      shared.includes(entryOf(flag, description)) ? `      ${flag}` : whole,
    ),
  ].join('\n');
}
