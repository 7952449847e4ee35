/** The requests in progress in one thread of the tests, and the files that it writes. It never throws into the tests, and prints nothing. */
import { createHash, randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import vm from 'node:vm';
import { type Exchange, JOURNAL_ENDING, type Peer, PEER_ENDING, type State, TOO_LARGE_FILE, VARIABLES_FILE } from '../journal.js';

const CONTEXTS_MAX = 20;

export interface Progress {
  readonly id: number;
  /** Whether row security may hide rows until the request has made its settings. */
  awaitsSettings?: boolean;
  state?: State;
  problem?: string;
  writes: number;
  overlaps: boolean;
  /** The databases to which it has sent statements. */
  readonly databases: Set<string>;
}

type Globals = Partial<Pick<typeof globalThis, 'process' | 'Date'>>;

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

export class Recorder {
  readonly open = new Set<Progress>();
  readonly #directory: string;
  readonly #journal = randomUUID() + JOURNAL_ENDING;
  #begun = 0;
  #contexts: readonly WeakRef<Globals>[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    const { createContext } = vm;
    // Jest gives each test file its own `process.env` and `Date`.
    vm.createContext = (...args) => {
      const context = createContext(...args);
      this.#contexts = [new WeakRef(context), ...this.#contexts.slice(0, CONTEXTS_MAX)];
      return context;
    };
  }

  /** All variables, as the app sees them. */
  get env(): NodeJS.ProcessEnv {
    return (this.#globals.process ?? process).env;
  }

  get #globals(): Globals {
    return this.#contexts.map((one) => one.deref()).find((one) => one?.process?.env !== undefined) ?? globalThis;
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  has(name: string): boolean {
    return existsSync(this.pathOf(name));
  }

  /** Returns the name. */
  keep(name: string, text: string): string {
    try {
      writeFileSync(this.pathOf(name), text, { flag: 'wx' });
    } catch (error) {
      // An earlier request or another worker has the same.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    return name;
  }

  refuse(database: string): never {
    this.keep(TOO_LARGE_FILE, database);
    throw new Error('the database is too large');
  }

  begin(): Progress {
    const progress = { id: this.#begun++, writes: 0, overlaps: this.open.size > 0, databases: new Set<string>() };
    for (const other of this.open) other.overlaps = true;
    this.open.add(progress);
    return progress;
  }

  notePeer(peer: Peer): void {
    const text = JSON.stringify(peer);
    try {
      this.keep(hashOf(text) + PEER_ENDING, text);
    } catch {
      // A process that outlives the command finds no directory.
    }
  }

  noteWrite(): void {
    for (const progress of this.open) progress.writes++;
  }

  end(progress: Progress, seen: Pick<Exchange, 'method' | 'url' | 'route' | 'headers' | 'body' | 'status' | 'reply'>): void {
    const { databases, ...rest } = progress;
    const several = databases.size > 1 && { problem: `it uses several databases: ${[...databases].join(', ')}` };
    try {
      const names = JSON.parse(readFileSync(this.pathOf(VARIABLES_FILE), 'utf8')) as readonly string[];
      const env = Object.fromEntries(names.map((name) => [name, this.env[name]]));
      const atMs = (this.#globals.Date ?? Date).now();
      appendFileSync(this.pathOf(this.#journal), `${JSON.stringify({ ...seen, ...rest, ...several, env, atMs })}\n`);
    } catch {
      // A process that outlives the command finds no directory.
    }
  }
}
