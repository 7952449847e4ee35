/**
 * The commands that a page shows. A page contains its case, so those that need the case name the page itself. Only the browser knows where
 * the page is now, so it makes the commands from these parts.
 */
import { flagWords, pathWord, toolCommand, type Variables, withVariables } from '../shell-command.js';

/** What the shell had when the page was written. */
export interface CommandSetting {
  /** The environment variables that the user's code names. */
  readonly variables: Variables;
  /** The names of further ones, whose values may be private. */
  readonly withheld: readonly string[];
  /** The working directory, relative to the project; empty for its root. */
  readonly directory: string;
  readonly isPowerShell: boolean;
}

export interface PageCommands extends CommandSetting {
  /** The path of the page as it was written, for a reader that knows no better one. */
  readonly path: string;
  /** Runs the seed. Absent if the page shows a saved case. */
  readonly ofSeed?: string;
  readonly shrinksSeed?: string;
  /** Whether `ofSeed` takes `--debug`. */
  readonly debugsSeed?: boolean;
  /** The further flags of `replay` and `shrink`. Absent if only a test can run the case. */
  readonly replayFlags?: readonly string[];
  /** Runs the test that has failed, with all its seeds. */
  readonly ofTest?: string;
}

/** What a reader must know to run a command, as sentences. */
export const settingNotes = ({ directory, withheld }: CommandSetting): readonly string[] => [
  ...(directory === '' ? [] : [`Run the commands in the directory ${directory} of the project.`]),
  ...(withheld.length === 0 ? [] : [`Also set ${withheld.join(', ')} as in that run. The page leaves out values that may be private.`]),
];

export class Commands {
  readonly #parts: PageCommands;
  readonly #address: string;

  /** @param address the path or URL of the page */
  constructor(parts: PageCommands, address = parts.path) {
    this.#parts = parts;
    this.#address = address;
  }

  get again(): string {
    const { ofSeed } = this.#parts;
    return ofSeed === undefined ? this.without([]) : this.#inSetting(ofSeed);
  }

  /** Undefined for a test, which has shrunk its failure already. */
  get shrink(): string | undefined {
    const { ofSeed, shrinksSeed, ofTest } = this.#parts;
    if (ofTest !== undefined) return undefined;
    return ofSeed === undefined ? this.#withPage('shrink') : shrinksSeed && this.#inSetting(shrinksSeed);
  }

  /** Undefined if only a test can run the case. */
  debug(event: number): string | undefined {
    const { ofSeed, debugsSeed, replayFlags } = this.#parts;
    if (ofSeed !== undefined && debugsSeed === true) return this.#inSetting(`${ofSeed} --debug --at ${event}`);
    return replayFlags && this.#withPage('replay', '--debug', '--at', String(event));
  }

  /** Runs the case of the page with these faults switched off. */
  without(labels: readonly string[]): string {
    const { ofTest } = this.#parts;
    if (ofTest === undefined) return this.#withPage('replay', ...labels.flatMap((label) => flagWords('without-fault', label)));
    return this.#inSetting(ofTest, { KELPIE_CASE: this.#address, ...(labels.length > 0 && { KELPIE_WITHOUT_FAULTS: labels.join() }) });
  }

  #withPage(name: 'replay' | 'shrink', ...flags: readonly string[]): string {
    return this.#inSetting(toolCommand(name, pathWord(this.#address), ...(this.#parts.replayFlags ?? []), ...flags));
  }

  #inSetting(command: string, more: Variables = {}): string {
    return withVariables({ ...this.#parts.variables, ...more }, command, this.#parts.isPowerShell);
  }
}
