/** Commands for users to paste into a POSIX shell (sh, bash, zsh). Every printed command is quoted here, and no mask changes it. */
import { exact } from '../src/core/secrets/exact-text.js';

/** Characters that no shell interprets. zsh expands a leading `=`. */
const PLAIN = /^(?!=)[\w@%+=:,./-]+$/;

/** Reports escape these characters, so a command must spell them out. A substitution would drop a line feed, which stays literal. */
const UNPRINTABLE = /(?!\n)[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

const octal = (character: string): string =>
  [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');

function quoted(word: string): string {
  if (PLAIN.test(word)) return word;
  return `'${word.replaceAll("'", "'\\''").replace(UNPRINTABLE, (character) => `'"$(printf '${octal(character)}')"'`)}'`;
}

/** A command line from which a shell reads exactly these words. A leading `NAME=value` without special characters stays an assignment. */
export const shellCommand = (words: readonly string[]): string => exact(words.map(quoted).join(' '));

// PowerShell takes typographic quotes for plain ones.
const powerShellLiteral = (word: string): string => `'${word.replace(/['\u2018-\u201b]/g, '$&$&')}'`;

/** The same for PowerShell. */
export function powerShellCommand(words: readonly string[]): string {
  const start = words.findIndex((word) => !/^\w+=/.test(word));
  const variables = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s, 2))) as Variables;
  const command = words.slice(start).map((word) => (/^[\w./-]+$/.test(word) ? word : powerShellLiteral(word)));
  return withVariables(variables, command.join(' '), true);
}

export type Variables = Readonly<Record<string, string>>;

/** Sets environment variables for one command. PowerShell has no syntax for that, so they are removed afterwards. */
export function withVariables(variables: Variables, command: string, isPowerShell: boolean): string {
  const entries = Object.entries(variables);
  if (!isPowerShell) return exact([...entries.map(([name, value]) => `${name}=${quoted(value)}`), command].join(' '));
  const assignments = entries.map(([name, value]) => `$env:${name}=${powerShellLiteral(value)}`);
  return exact([...assignments, command, ...entries.map(([name]) => `$env:${name}=$null`)].join('; '));
}

/** A command of this tool, as it is run in a project. */
export const toolCommand = (...words: readonly string[]): string => shellCommand(['npx', 'kelpie-dst', ...words]);

/** A path as a positional argument. Quotes do not keep a program from reading `-x` as a flag, or `42` as a seed. */
export const pathWord = (path: string): string => (/^(?:-|[\da-f]+$)/i.test(path) ? `./${path}` : path);

/** The words of a flag with a value; none for an undefined value. A value that starts with a dash must be joined to its flag. */
export function flagWords(name: string, value: string | undefined): readonly string[] {
  if (value === undefined) return [];
  return value.startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, value];
}
