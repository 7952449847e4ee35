/** A real MongoDB for the hosts of a simulation. Unmodified clients reach it over the simulated network. */
import { dirname } from 'node:path';
import type { HostHandle } from '../../core/hosts.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { fileOfCaller } from '../../node/loader/entry-file.js';
import { NotReadyError, type ServerProgram } from '../../simulation-api/sim.js';
import { lockstepOf, lockstepProgram } from '../lockstep/host.js';
import type { Schema } from '../schema/schema.js';
import { type Document, isDocument, unpack } from './bson.js';
import { batchOf, collectionsOf, type Command, failureOf, type Reply } from './commands.js';
import { product } from './product.js';
import type { MongodbRelay } from './relay/contract.js';
import { extended, plain } from './values.js';

export interface MongodbOptions {
  /** 27017 when left out. */
  readonly port?: number;
  /** What the server contains before the first client connects: Extended JSON, files of it, or a program. All seeds start from the result. */
  readonly schema?: Schema;
}

export interface MongodbCommandOptions {
  /** When left out, the first database that a client has used. Until then it is that of the schema, or `app`. */
  readonly database?: string;
}

export interface MongodbFindOptions extends MongodbCommandOptions {
  readonly sort?: Readonly<Record<string, 1 | -1>>;
  readonly projection?: Readonly<Record<string, unknown>>;
  readonly limit?: number;
}

/** What the handle of a MongoDB host has, besides what every host has. */
export interface MongodbMethods {
  /** Resolves when the server has started for the first time. */
  readonly ready: Promise<void>;
  /**
   * Runs a command and returns its reply at once, without network or faults, even while the host is down. `cursor.firstBatch` has all
   * documents. Dates and safe numbers are converted; ObjectIds and other values are strings. Pass an ObjectId as the driver's, or as
   * `{ $oid }`. Throws the server's error with its `code`. Before `ready`, or for a write to a collection that an open transaction uses,
   * it throws an error at which `sim.always` skips the moment and `sim.eventually` tries again.
   */
  command<Result = Record<string, unknown>>(command: object, options?: MongodbCommandOptions): Result;
  /** Returns the committed documents that match the filter, as `command` does. */
  find<Found = Record<string, unknown>>(collection: string, filter?: object, options?: MongodbFindOptions): Found[];
}

const COMMAND_OPTIONS: OptionNames<MongodbCommandOptions> = { database: true };
const FIND_OPTIONS: OptionNames<MongodbFindOptions> = { database: true, sort: true, projection: true, limit: true };

/** The commands of checks. One that runs after every event mostly finds the server as it was, so replies are kept until the next step. */
class Checks {
  readonly #handle: HostHandle<unknown>;
  readonly #replies = new Map<string, string>();
  #steps = 0;

  constructor(handle: HostHandle<unknown>) {
    this.#handle = handle;
  }

  run(command: Document, database: string | undefined): Reply {
    const [reply = {}] = unpack(this.#replyTo(JSON.stringify(extended(command)), database ?? ''));
    const readCollections = (): readonly string[] => collectionsOf(command as Command).reads.map((name) => `collection ${name}`);
    lockstepOf<MongodbRelay>(this.#handle).process.calls?.readsData?.(readCollections);
    const failure = failureOf(reply);
    if (failure === undefined) return plain(reply) as Reply;
    throw Object.assign(new Error(failure.errmsg), { code: Number(failure.code) });
  }

  #replyTo(json: string, database: string): string {
    const lockstep = lockstepOf<MongodbRelay>(this.#handle);
    if (this.#steps !== lockstep.steps) this.#replies.clear();
    this.#steps = lockstep.steps;
    const known = this.#replies.get(database + json);
    if (known !== undefined) return known;

    const answer = lockstep.ask('direct', json, database, lockstep.moment('checks'));
    if (answer.kind === 'invalid') throw new UsageError(`MongoDB on '${this.#handle.name}' cannot run ${json}: ${answer.why}`);
    if (answer.kind === 'locked')
      throw new NotReadyError(`MongoDB on '${this.#handle.name}' has an open transaction on the collection of ${json}; try again later`);
    if (answer.isRepeatable) this.#replies.set(database + json, answer.reply);
    else this.#replies.clear();
    return answer.reply;
  }
}

function methodsOf(handle: HostHandle<unknown>): Omit<MongodbMethods, 'ready'> {
  const checks = new Checks(handle);
  return {
    command<Result>(command: object, options: MongodbCommandOptions = {}): Result {
      checkOptions('command()', options, COMMAND_OPTIONS);
      if (!isDocument(command)) throw new UsageError("command() takes an object: command({ count: 'users' })");
      return checks.run(command, options.database) as Result;
    },
    find<Found>(collection: string, filter: object = {}, options: MongodbFindOptions = {}): Found[] {
      checkOptions('find()', options, FIND_OPTIONS);
      if (typeof collection !== 'string' || !isDocument(filter))
        throw new UsageError("find() takes the name of a collection and a filter: find('users', { name: 'ann' })");
      const { database, ...rest } = options;
      return batchOf(checks.run({ find: collection, filter, ...rest }, database)) as Found[];
    },
  };
}

/**
 * A program for `sim.host` that is a MongoDB replica set of one member: `sim.host('db', mongodb())`. It drives a private `mongod` from
 * `KELPIE_DST_MONGOD` or `PATH`, one command at a time. What was committed survives a crash.
 * @example
 * const db = sim.host('db', mongodb());
 * await db.ready;
 * sim.always('nobody is overdrawn', () => db.find('accounts', { balance: { $lt: 0 } }).length === 0);
 */
export function mongodb(options: MongodbOptions = {}): ServerProgram<MongodbMethods> {
  const directory = typeof options?.schema === 'object' ? dirname(fileOfCaller(mongodb) ?? '.') : '.';
  return lockstepProgram(product, options, directory, methodsOf);
}
