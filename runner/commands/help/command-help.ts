/** Hands the `Help` of a command to yargs, which lays it out. */
import type { Argv } from 'yargs';
import type { NamedCommand } from '../command.js';
import { FULL_HELP } from './help-flags.js';

const SHORT_EXAMPLES = 3;

export interface HelpStyle {
  /** In columns. */
  readonly width: number;
  readonly isFull: boolean;
}

/** @param parents the words before its name, such as `spec` */
export function withCommandHelp<T>(yargs: Argv<T>, named: NamedCommand, parents: readonly string[], style: HelpStyle): Argv<T> {
  const { command, describe, flags, help } = named;
  const hidden = Object.keys(flags).filter((flag) => !help.common.includes(flag));
  yargs.wrap(style.width).usage(`${['$0', ...parents, command].join(' ')}\n\n${describe}`);
  for (const [heading, group] of Object.entries(help.groups)) yargs.group([...group], `${heading}:`);
  for (const flag of hidden) yargs.hide(flag);
  for (const [words, purpose] of style.isFull ? help.examples : help.examples.slice(0, SHORT_EXAMPLES)) {
    addExample(yargs, `kelpie-dst ${words}`, purpose, style.width);
  }
  const hasMore = hidden.length > 0 || help.examples.length > SHORT_EXAMPLES;
  return hasMore && !style.isFull ? yargs.epilogue(`--${FULL_HELP} shows all flags and examples.`) : yargs;
}

/** yargs would break a command that is longer than half a line, and it could then not be copied. */
function addExample(yargs: Argv<unknown>, command: string, purpose: string, width: number): void {
  if (command.length <= width / 2) yargs.example(command, purpose);
  else yargs.example(command, '').example('', purpose);
}
