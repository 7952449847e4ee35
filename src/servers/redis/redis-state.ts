/** What the connections of a server share. */
import type { RunningProcess } from '../../core/environment.js';
import type { Timer } from '../../core/ports.js';
import type { CommandLog } from './append-only-file.js';
import { usedBytes, victimOf } from './eviction.js';
import { glob } from './glob.js';
import { classOfEvent } from './keyspace-events.js';
import { Replica } from './replica.js';
import type { Reply } from './reply.js';
import { DATABASES, type Settings } from './settings.js';
import { Keyspace } from './keyspace.js';
import type { Connection } from './connection.js';

/** Redis looks for expired keys ten times a second, and for idle clients once. */
const EXPIRY_CYCLE_MS = 100;
const CLIENT_CYCLE_MS = 1_000;

/** Of the linear congruential generator in Numerical Recipes. */
const [MULTIPLIER, INCREMENT] = [1_664_525, 1_013_904_223];

/** A connection whose command waits until a key has changed. */
export interface Waiting {
  readonly db: Keyspace;
  /** Without any, it is tried after every command. */
  readonly keys: readonly string[];
  /** Whether the command has an answer now. */
  attempt(): boolean;
}

export class RedisState {
  readonly databases: readonly Keyspace[];
  readonly sessions = new Set<Connection>();
  /** Those that wait longest come first. */
  readonly waiting = new Set<Waiting>();
  readonly settings: Settings;
  readonly replica: Replica | undefined;
  /** Of the hash tables. */
  salt = Math.floor(Math.random() * 2 ** 32);
  /** The keyspace notification of the running command. */
  event = '';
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
  isLoading = false;
  /** Grows with each write. */
  changes = 0;
  /** The source of time, because the handle runs commands while another process is current. */
  readonly process: RunningProcess;
  #sessions = 0;
  readonly #changed = new Map<Keyspace, Set<string>>();

  #replayedAt: number | undefined;
  #random = Math.floor(Math.random() * 2 ** 32);
  readonly #log: CommandLog | undefined;
  #expiry: { readonly at: number; readonly timer: Timer } | undefined;
  #isWatchingClients = false;

  constructor(process: RunningProcess, port: number, settings: Settings, log?: CommandLog) {
    this.process = process;
    this.startedAt = this.now();
    this.port = port;
    this.settings = settings;
    this.#log = log;
    this.replica = log instanceof Replica ? log : undefined;
    this.databases = Array.from({ length: DATABASES }, (_, index) => {
      const changed = new Set<string>();
      const noteChange = (key: string, expiresAt?: number): void => {
        if (expiresAt !== undefined) this.#expireAt(expiresAt);
        if (expiresAt !== undefined && this.#replayedAt === undefined)
          this.process.expiresAfter(Math.max(0, expiresAt - this.now()) * 1_000);
        this.changes++;
        changed.add(key);
        for (const session of this.sessions) session.watched.noteChange(db, key);
      };
      const db: Keyspace = new Keyspace(this.now, {
        changed: noteChange,
        notify: (event, key) => this.#notify(index, event ?? this.event, key),
      });
      db.calls = process.calls;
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

  /** Returns the number of receivers. */
  publish(channel: string, message: string): number {
    let receivers = 0;
    for (const session of this.sessions) {
      const messages: Reply[] = session.channels.has(channel) ? [{ push: ['message', channel, message] }] : [];
      for (const pattern of session.patterns) if (glob(pattern)(channel)) messages.push({ push: ['pmessage', pattern, channel, message] });
      for (const one of messages) session.push(one);
      receivers += messages.length;
    }
    return receivers;
  }

  /** Starts the periodic work that the settings need. Call it after they have changed. */
  applySettings(): void {
    for (const db of this.settings.values['notify-keyspace-events'].includes('x') ? this.databases : []) {
      for (const { expiresAt } of db.usages.values()) if (expiresAt !== undefined) this.#expireAt(expiresAt);
    }
    this.watchClients();
  }

  /** Looks at the clients each second, as long as one of them may have to be dropped. */
  watchClients(): void {
    if (this.#isWatchingClients || ![...this.sessions].some((session) => session.mayBeDropped)) return;
    this.#isWatchingClients = true;
    this.after(CLIENT_CYCLE_MS, () => {
      this.#isWatchingClients = false;
      for (const session of this.sessions) session.dropIfOverdue();
      this.watchClients();
    });
  }

  /** Evicts keys while the server is above `maxmemory`. Returns false if it stays there. */
  makeRoom(): boolean {
    const { maxmemory, 'maxmemory-policy': policy } = this.settings.values;
    while (maxmemory > 0 && usedBytes(this.databases) > maxmemory) {
      const victim = victimOf(this.databases, policy, this.random);
      if (victim === undefined) return false;
      this.recording(victim.database, [['DEL', victim.key]], () => this.databases[victim.database]?.delete(victim.key, 'evicted'));
    }
    return true;
  }

  #notify(database: number, event: string, key: string): void {
    const classes = this.settings.values['notify-keyspace-events'];
    if (classes === '' || !classes.includes(classOfEvent(event))) return;
    if (classes.includes('K')) this.publish(`__keyspace@${database}__:${key}`, event);
    if (classes.includes('E')) this.publish(`__keyevent@${database}__:${event}`, key);
  }

  /** Only notifications show when an expired key is deleted. Without them, it is deleted when it is used. */
  #expireAt(at: number): void {
    const isNeeded = this.#replayedAt === undefined && this.settings.values['notify-keyspace-events'].includes('x');
    if (!isNeeded || (this.#expiry?.at ?? Infinity) <= at) return;
    this.#expiry?.timer.cancel();
    const timer = this.after(Math.max(0, at - this.now()) + Math.ceil(this.random() * EXPIRY_CYCLE_MS), () => {
      this.#expiry = undefined;
      for (const db of this.databases) db.keys();
      this.applySettings();
    });
    this.#expiry = { at, timer };
  }

  /** Runs commands, and appends them to the log if they changed a key. */
  recording<T>(database: number, commands: readonly (readonly string[])[], run: () => T): T {
    const [at, random, changes] = [this.now(), this.#random, this.changes];
    const result = run();
    if (this.#replayedAt === undefined && this.changes > changes) {
      const complete = commands.map((words) => this.scripts?.withSource(words) ?? words);
      this.#log?.append({ at, database, random, salt: this.salt, commands: complete });
    }
    return result;
  }

  /** Repeats commands of the log, with the time and randomness that they had. */
  replay(run: (database: number, commands: readonly (readonly string[])[]) => void): void {
    const next = [this.#random, this.salt] as const;
    for (const { at, database, random, salt, commands } of this.#log?.read() ?? []) {
      [this.#replayedAt, this.#random, this.salt] = [at, random, salt];
      run(database, commands);
    }
    [this.#replayedAt, this.#random, this.salt] = [undefined, ...next];
    this.scripts = undefined;
    for (const changed of this.#changed.values()) changed.clear();
  }

  /** After `replay`: a fault decides whether clients have to wait for the data. */
  beginLoading(): void {
    const verdict = this.settings.isAppendOnly && this.changes > 0 ? this.process.judgeRedis('load') : undefined;
    if (verdict?.kind !== 'delay') return;
    this.isLoading = true;
    this.process.ambient.after(verdict.micros, () => void (this.isLoading = false));
  }

  /** Answers commands that waited for keys that have changed. */
  serveWaiting(): void {
    let isServing = true;
    while (isServing) {
      isServing = false;
      for (const waiting of [...this.waiting]) {
        const changed = this.#changed.get(waiting.db);
        const isDue = waiting.keys.length === 0 || waiting.keys.some((key) => changed?.has(key) === true);
        if (isDue && waiting.attempt()) isServing = true;
      }
    }
    for (const changed of this.#changed.values()) changed.clear();
  }
}
