/** The file from which a restarted server has its keys again: every command that changed one, with what else its effect depends on. */
import type nodeFs from 'node:fs';
import type { RunningProcess } from '../../core/environment.js';
import { filesOf } from '../../node/fs/files.js';
import { NotReadyError } from '../../simulation-api/sim.js';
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
  /** Makes all writes durable, as Redis does before it shuts down. */
  flush(): void;
}

const encoded = ({ at, database, random, salt, commands }: AppendedCommands): string =>
  [[at, database, random, commands.length, salt].map(String), ...commands].map((words) => encode(words, 2)).join('');

/** What outlives the processes of a host. */
export interface FileHistory {
  hasFailedSync?: boolean;
}

export class AppendOnlyFile implements CommandLog {
  readonly #appendOnly: AppendOnly;
  readonly #process: RunningProcess;
  readonly #fs: typeof nodeFs;
  readonly #history: FileHistory;
  #file: number;
  #willSync = false;

  constructor(process: RunningProcess, appendOnly: AppendOnly, history: FileHistory) {
    this.#history = history;
    this.#process = process;
    this.#fs = filesOf(process);
    this.#appendOnly = appendOnly;
    this.#file = this.#open();
  }

  #open(): number {
    return this.#onDisk((fs) => {
      const file = fs.openSync(PATH, 'a+');
      const directory = fs.openSync('.', 'r');
      fs.fsyncSync(directory);
      fs.closeSync(directory);
      return file;
    });
  }

  /** Returns what is in the file, and cuts off an end that a crash has damaged. */
  read(): readonly AppendedCommands[] {
    const found: AppendedCommands[] = [];
    let head: readonly number[] | undefined;
    let commands: (readonly string[])[] = [];
    try {
      for (const words of new CommandReader().read(this.#onDisk((fs) => fs.readFileSync(PATH)))) {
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
    const content = found.map(encoded).join('');
    if (this.#history.hasFailedSync === true) this.#replace(content);
    else this.#onDisk((fs) => fs.ftruncateSync(this.#file, content.length));
    // The previous process may have been killed before its sync was due.
    if (this.#appendOnly === 'everysec' && found.length > 0) this.flush();
    return found;
  }

  /** After a failed sync, the page cache has data that no later sync writes. A crash would cut the file there, before acknowledged commands. */
  #replace(content: string): void {
    this.#onDisk((fs) => {
      fs.closeSync(this.#file);
      fs.writeFileSync(`${PATH}.new`, content, { encoding: 'latin1', flush: true });
      fs.renameSync(`${PATH}.new`, PATH);
    });
    this.#file = this.#open();
    this.#history.hasFailedSync = false;
  }

  append(commands: AppendedCommands): void {
    this.#onDisk((fs) => fs.appendFileSync(this.#file, encoded(commands), { encoding: 'latin1', flush: this.#appendOnly === 'always' }));
    if (this.#appendOnly !== 'everysec' || this.#willSync) return;
    this.#willSync = true;
    this.#process.ambient.after(SYNC_MICROS, () => {
      this.#willSync = false;
      this.flush();
    });
  }

  flush(): void {
    this.#onDisk((fs) => fs.fsyncSync(this.#file));
  }

  /** A disk error ends the server with code 1, since its keys and its file no longer agree. That is no failure of the system under test. */
  #onDisk<T>(work: (fs: typeof nodeFs) => T): T {
    try {
      return work(this.#fs);
    } catch (error) {
      if (!(error instanceof Error && 'syscall' in error)) throw error;
      this.#history.hasFailedSync ||= error.syscall === 'fsync';
      const message = `Redis on '${this.#process.platform.node}' has ended after a disk error (${error.message})`;
      this.#process.ambient.print?.(message);
      this.#process.exit(1);
      // Only a caller of the handle's `command` sees this: errors of a process that has ended are ignored.
      throw new NotReadyError(message);
    }
  }
}
