/** What the file of a command has. Its name and summary are in `commands.ts`, so that it is loaded only when it is called. */
import type { Argv } from 'yargs';

export interface Command<Arguments extends object = object> {
  /** For the names of similar flags when one is unknown. */
  readonly flags: Readonly<Record<string, unknown>>;
  builder(yargs: Argv): Argv<Arguments>;
  handler(args: Arguments): void | Promise<void>;
}
