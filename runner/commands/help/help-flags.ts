/** The ways to ask for help: `--help`, `-h`, `--help-all` and `help <command>`. */
import type { Argv } from 'yargs';
import { COMMANDS } from '../commands.js';

export const FULL_HELP = 'help-all';

/** yargs knows only `--help`, so the other ways become that. */
export function withHelpFlag(given: readonly string[]): readonly string[] {
  const words = given.flatMap((word) => (word === `--${FULL_HELP}` ? [word, '--help'] : [word]));
  const [first, topic = '--help'] = words;
  if (first !== 'help') return words;
  const isKnown = Object.hasOwn(COMMANDS, topic) || topic.startsWith('-');
  // Without `--help`, yargs reports the unknown command.
  return isKnown ? [...words.slice(1), '--help'] : words.slice(1);
}

/** The flags that the program and all commands have. Call it for each, since yargs forgets in a command which flag shows the hidden ones. */
export const withHelpFlags = <T>(yargs: Argv<T>): Argv<T> =>
  yargs
    .showHidden(FULL_HELP, 'Show all flags')
    .describe('help', 'Show the common flags')
    .group(['help', FULL_HELP, 'version'], 'Help:')
    .hide('help')
    .hide(FULL_HELP)
    .hide('version');
