/** What the connections of a server share. */
import type { RunningProcess } from '../../core/environment.js';
import type { Timer } from '../../core/ports.js';
import type { AppendOnlyFile } from './append-only-file.js';
import { Keyspace } from './keyspace.js';
import type { Connection } from './connection.js';

const DATABASES = 16;

/** Of the linear congruential generator in Numerical Recipes. */
const [MULTIPLIER, INCREMENT] = [1_664_525, 1_013_904_223];

/** A connection whose command waits until a key has changed. */
export interface Waiting {
  readonly db: Keyspace;
  readonly keys: readonly string[];
  /** Whether the command has an answer now. */
  attempt(): boolean;
}

export class RedisState {
  readonly databases: readonly Keyspace[];
  readonly sessions = new Set<Connection>();
  /** Those that wait longest come first. */
  readonly waiting = new Set<Waiting>();
  readonly config = new Map([
    ['appendonly', 'no'],
    ['databases', String(DATABASES)],
    ['maxmemory', '0'],
    ['maxmemory-policy', 'noeviction'],
    ['notify-keyspace-events', ''],
    ['save', ''],
    ['timeout', '0'],
  ]);
  /** In milliseconds since 1970. */
  readonly now = (): number => this.#replayedAt ?? Math.floor(this.process.ambient.wallMicros() / 1_000);
  /** At least 0 and below 1. */
  readonly random = (): number => {
    this.#random = (Math.imul(this.#random, MULTIPLIER) + INCREMENT) >>> 0;
    return this.#random / 2 ** 32;
  };
  readonly startedAt: number;
  readonly port: number;
  /** Made by the first script. */
  scripts: { withSource(words: readonly string[]): readonly string[] } | undefined;
  commands = 0;
  /** The source of time, because the handle runs commands while another process is current. */
  readonly process: RunningProcess;
  #sessions = 0;
  readonly #changed = new Map<Keyspace, Set<string>>();

  #replayedAt: number | undefined;
  #random = Math.floor(Math.random() * 2 ** 32);
  #changes = 0;
  readonly #file: AppendOnlyFile | undefined;

  constructor(process: RunningProcess, port: number, file?: AppendOnlyFile) {
    this.process = process;
    this.startedAt = this.now();
    this.port = port;
    this.#file = file;
    if (file !== undefined) this.config.set('appendonly', 'yes');
    this.databases = Array.from({ length: DATABASES }, () => {
      const changed = new Set<string>();
      const db: Keyspace = new Keyspace(this.now, (key, expiresAt) => {
        if (expiresAt !== undefined && this.#replayedAt === undefined)
          this.process.expiresAfter(Math.max(0, expiresAt - this.now()) * 1_000);
        this.#changes++;
        changed.add(key);
        for (const session of this.sessions) session.watched.noteChange(db, key);
      });
      this.#changed.set(db, changed);
      return db;
    });
  }

  after(millis: number, callback: () => void): Timer {
    return this.process.ambient.after(millis * 1_000, callback);
  }

  nextSessionId(): number {
    return ++this.#sessions;
  }

  /** Runs commands, and appends them to the file if they changed a key. */
  recording<T>(database: number, commands: readonly (readonly string[])[], run: () => T): T {
    const [at, random, changes] = [this.now(), this.#random, this.#changes];
    const result = run();
    if (this.#replayedAt === undefined && this.#changes > changes) {
      const complete = commands.map((words) => this.scripts?.withSource(words) ?? words);
      this.#file?.append({ at, database, random, commands: complete });
    }
    return result;
  }

  /** Repeats commands of the file, with the time and randomness that they had. */
  replay(run: (database: number, commands: readonly (readonly string[])[]) => void): void {
    const next = this.#random;
    for (const { at, database, random, commands } of this.#file?.read() ?? []) {
      [this.#replayedAt, this.#random] = [at, random];
      run(database, commands);
    }
    [this.#replayedAt, this.#random] = [undefined, next];
    this.scripts = undefined;
    for (const changed of this.#changed.values()) changed.clear();
  }

  /** Answers commands that waited for keys that have changed. */
  serveWaiting(): void {
    let isServing = true;
    while (isServing) {
      isServing = false;
      for (const waiting of [...this.waiting]) {
        const changed = this.#changed.get(waiting.db);
        if (waiting.keys.some((key) => changed?.has(key) === true) && waiting.attempt()) isServing = true;
      }
    }
    for (const changed of this.#changed.values()) changed.clear();
  }
}
