/** What the file of a command has. Its name and summary are in `commands.ts`, so that it is loaded only when it is called. */
import type { Argv, Options } from 'yargs';

/** How the help of a command is laid out. `--help` fits one screen, and `--help-all` has everything. */
export interface Help<Flag extends string = string> {
  /** Every flag, under the heading of its purpose. */
  readonly groups: Readonly<Record<string, readonly Flag[]>>;
  /** The flags that most users need. `--help` hides the others. */
  readonly common: readonly Flag[];
  /** `--help` has the first three. */
  readonly examples: readonly (readonly [words: string, purpose: string])[];
  /** Its required argument, for the error that says that it is missing. */
  readonly needs?: string;
}

export interface Command<Arguments extends object = object> {
  readonly flags: Readonly<Record<string, Options>>;
  readonly help: Help;
  /** With these, one of them must be named, and the command's own handler is never called. */
  readonly subcommands?: readonly NamedCommand[];
  builder(yargs: Argv): Argv<Arguments>;
  handler(args: Arguments): void | Promise<void>;
}

export interface NamedCommand<Arguments extends object = object> extends Command<Arguments> {
  /** The name with its positional arguments, as yargs reads it. */
  readonly command: string;
  /** The sentence that opens its help. */
  readonly describe: string;
}
