/** Gives the commands to yargs, and turns its complaints into messages that say what to do. */
import yargs, { type Argv } from 'yargs';
import { nearest } from '../../src/core/nearest.js';
import { UsageError } from '../../src/core/usage-error.js';
import { packageVersion } from '../files/current-origin.js';
import { STANDARD_INPUT } from '../histories/standard-input.js';
import type { NamedCommand } from './command.js';
import { COMMANDS } from './commands.js';
import { type HelpStyle, withCommandHelp } from './help/command-help.js';
import { FULL_HELP, withHelpFlag, withHelpFlags } from './help/help-flags.js';
import { commandsByTask, withProgramHelp } from './help/program-help.js';

/** What @types/yargs lacks. */
interface Untyped {
  usageConfiguration(options: object): void;
  getInternalMethods?(): { getUsageInstance?(): { cacheHelpMessage(): void } };
}

const WIDTH_MIN = 60;
const WIDTH_MAX = 100;

/** The commands that yargs has entered so far, such as `spec` and then `check`. */
type Entered = NamedCommand[];

export const nameOf = ({ command }: NamedCommand): string => command.replace(/ .*/, '');

/**
 * Loads only the commands that are among the arguments. A flag may stand before the name of the command.
 * @param columns of the terminal, if there is one
 */
export async function parserOf(given: readonly string[], columns: number | undefined): Promise<Argv> {
  // yargs drops an argument that is only a hyphen.
  const words = withHelpFlag(given).map((word) => (word === '-' ? STANDARD_INPUT : word));
  const style = { width: Math.max(WIDTH_MIN, Math.min(columns || WIDTH_MAX, WIDTH_MAX)), isFull: words.includes(`--${FULL_HELP}`) };
  const entered: Entered = [];
  const parser = yargs(words)
    .scriptName('kelpie-dst')
    // Without this, yargs would translate parts of the help.
    .locale('en')
    .demandCommand(1, `no command is given; choose one:\n\n${commandsByTask()}\n`)
    .strict()
    .help()
    .alias('help', 'h')
    .version(packageVersion())
    .exitProcess(false)
    .fail((message: string | null, error: Error | undefined) => {
      throw error ?? new UsageError(explained(message ?? 'wrong usage', entered));
    });
  withProgramHelp(withHelpFlags(parser));
  const untyped = parser as unknown as Untyped;
  // Numbers and durations are parsed from strings, so the types would mislead.
  untyped.usageConfiguration({ 'hide-types': true });
  // yargs would lay out the help of every command that runs, in case its handler shows it. None does, and it is slow.
  // The methods are private, so a later yargs may lack them.
  const usage = untyped.getInternalMethods?.().getUsageInstance?.();
  if (usage !== undefined) usage.cacheHelpMessage = () => undefined;
  for (const [name, { command, describe, load }] of Object.entries(COMMANDS)) {
    if (words.includes(name)) add(parser, { command, describe, ...(await load()) }, entered, style);
    // yargs reports an unknown command only if it knows some.
    else parser.command(command, false);
  }
  return parser;
}

function add(parser: Argv<unknown>, named: NamedCommand, entered: Entered, style: HelpStyle): void {
  const parents = entered.map(nameOf);
  parser.command({
    command: named.command,
    // The help of the program has its own list.
    describe: parents.length > 0 && named.describe,
    builder(inner) {
      entered.push(named);
      const built = withHelpFlags(withCommandHelp(named.builder(inner), named, parents, style));
      if (named.subcommands === undefined) return built;
      for (const subcommand of named.subcommands) add(built, subcommand, entered, style);
      return built.demandCommand(1, `no command of ${nameOf(named)} is given; choose one of ${named.subcommands.map(nameOf).join(', ')}`);
    },
    handler: (args) => named.handler(args),
  });
}

function explained(message: string, entered: Entered): string {
  const named = entered.at(-1);
  if (named?.help.needs !== undefined && message.startsWith('Not enough non-option arguments')) {
    const [example] = named.help.examples[0] ?? [];
    return `${entered.map(nameOf).join(' ')} needs ${named.help.needs}\nFor example: kelpie-dst ${example}`;
  }
  const [, unknown] = /^Unknown (?:command|argument)s?: ([^,]+)/.exec(message) ?? [];
  const near = unknown === undefined ? '' : similarTo(unknown, named);
  return near === '' ? message : `${message}; did you mean ${near}?`;
}

function similarTo(unknown: string, named: NamedCommand | undefined): string {
  if (named === undefined) return nearest(unknown, Object.keys(COMMANDS));
  if (named.subcommands !== undefined) return nearest(unknown, named.subcommands.map(nameOf));
  // yargs omits the dashes of the flag.
  return nearest(unknown, Object.keys(named.flags)).replaceAll(/'(?=\w)/g, "'--");
}
