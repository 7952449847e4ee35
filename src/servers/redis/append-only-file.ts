/** The file from which a restarted server has its keys again: every command that changed one, with what else its effect depends on. */
import type nodeFs from 'node:fs';
import type { RunningProcess } from '../../core/environment.js';
import { filesOf } from '../../node/fs/files.js';
import { CommandReader } from './command-reader.js';
import { encode, ReplyError } from './reply.js';

const PATH = 'appendonly.aof';
const SYNC_MICROS = 1_000_000;

/** When written commands are synced to the disk: before they are answered, within a second, or never. */
export const APPEND_ONLY = ['always', 'everysec', 'no'] as const;
export type AppendOnly = (typeof APPEND_ONLY)[number];

/** Commands that ran together. */
export interface AppendedCommands {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly database: number;
  /** State of the generator of random numbers. */
  readonly random: number;
  /** Of the hash tables, whose order a script may depend on. */
  readonly salt: number;
  readonly commands: readonly (readonly string[])[];
}

/** Where the writes of a server outlive its process. */
export interface CommandLog {
  read(): readonly AppendedCommands[];
  append(commands: AppendedCommands): void;
}

const encoded = ({ at, database, random, salt, commands }: AppendedCommands): string =>
  [[at, database, random, commands.length, salt].map(String), ...commands].map((words) => encode(words, 2)).join('');

export class AppendOnlyFile implements CommandLog {
  readonly #appendOnly: AppendOnly;
  readonly #process: RunningProcess;
  readonly #fs: typeof nodeFs;
  readonly #file: number;
  #willSync = false;

  constructor(process: RunningProcess, appendOnly: AppendOnly) {
    this.#process = process;
    this.#fs = filesOf(process);
    this.#appendOnly = appendOnly;
    this.#file = this.#fs.openSync(PATH, 'a+');
    const directory = this.#fs.openSync('.', 'r');
    this.#fs.fsyncSync(directory);
    this.#fs.closeSync(directory);
  }

  /** Returns what is in the file, and cuts off an end that a crash has damaged. */
  read(): readonly AppendedCommands[] {
    const found: AppendedCommands[] = [];
    let head: readonly number[] | undefined;
    let commands: (readonly string[])[] = [];
    try {
      for (const words of new CommandReader().read(this.#fs.readFileSync(PATH))) {
        if (head === undefined) head = words.map(Number);
        else commands.push(words);
        const [at = Number.NaN, database = 0, random = 0, count = 0, salt = 0] = head;
        if (!Number.isSafeInteger(at)) break;
        if (commands.length < count) continue;
        found.push({ at, database, random, salt, commands });
        [head, commands] = [undefined, []];
      }
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
    }
    this.#fs.ftruncateSync(this.#file, found.map(encoded).join('').length);
    return found;
  }

  append(commands: AppendedCommands): void {
    this.#fs.writeSync(this.#file, Buffer.from(encoded(commands), 'latin1'));
    if (this.#appendOnly === 'always') this.#fs.fsyncSync(this.#file);
    if (this.#appendOnly !== 'everysec' || this.#willSync) return;
    this.#willSync = true;
    this.#process.ambient.after(SYNC_MICROS, () => {
      this.#willSync = false;
      this.#fs.fsyncSync(this.#file);
    });
  }
}
