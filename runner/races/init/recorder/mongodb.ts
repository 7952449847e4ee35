/** Follows a connection to MongoDB, and reads its documents as Extended JSON. */
import { createRequire } from 'node:module';
import type * as Bson from 'bson';
import { DATA_BYTES_MAX, type Database, ROWS_MAX, type State } from '../journal.js';
import { hashOf, type Progress, type Recorder } from './recorder.js';
import type { Address, Send, Session, Statement } from './session.js';

const OP_QUERY = 2_004;
const OP_MSG = 2_013;
const HEADER_BYTES = 16;
/** After the header, the flags and the kind of the section. */
const BODY_AT = 21;
const WRITES = /^(?:insert|update|delete|findAndModify)$/i;
const READS = /^(?:find|aggregate|count|distinct)$/;

/** Most processes of a test run never need it. */
const bson = (): typeof Bson => createRequire(import.meta.url)('bson') as typeof Bson;

/** Numbers and regular expressions keep their types. */
const bodyOf = (message: Buffer): Bson.Document =>
  bson().deserialize(message.subarray(BODY_AT), { promoteValues: false, bsonRegExp: true, allowObjectSmallerThanBufferSize: true });

/** The name of the first field. Empty for a compressed message. */
const commandIn = (bytes: Buffer): string =>
  bytes.length > BODY_AT && bytes.readInt32LE(12) === OP_MSG && bytes[BODY_AT - 1] === 0
    ? bytes.toString('latin1', BODY_AT + 5, bytes.indexOf(0, BODY_AT + 5))
    : '';

/** The simulator counts no such write either. Its `changesIn` would load the guard into every process of the tests. */
function changesNothing(message: Buffer): boolean {
  try {
    const reply = bodyOf(message);
    const counts = (reply['lastErrorObject'] ?? reply) as Readonly<Record<string, unknown>>;
    return counts['upserted'] === undefined && Number(counts['nModified'] ?? counts['n'] ?? 0) === 0;
  } catch {
    // It is compressed.
    return false;
  }
}

export class MongodbSession implements Session {
  database: Database;
  /** From the reply to the handshake on, since a driver takes a connection from its pool for one command at a time. */
  isIdle = false;
  /** A transaction belongs to a session, which the recorder's commands do not name. */
  readonly isInTransaction = false;
  readonly hidesRows = false;
  readonly #recorder: Recorder;
  /** The requests for which the unanswered command counts as a write. */
  #writers: readonly Progress[] = [];

  constructor(address: Address, recorder: Recorder) {
    this.database = { maker: 'mongodb', ...address, name: '' };
    this.#recorder = recorder;
  }

  static beginsWith(bytes: Buffer): boolean {
    return (
      bytes.length >= HEADER_BYTES &&
      bytes.readInt32LE(0) >= bytes.length &&
      bytes.readInt32LE(8) === 0 &&
      [OP_QUERY, OP_MSG].includes(bytes.readInt32LE(12))
    );
  }

  /** Before version 4, the driver writes the header and each document separately. */
  isPartial(bytes: Buffer): boolean {
    return bytes.length < HEADER_BYTES || bytes.length < bytes.readInt32LE(0);
  }

  lengthOf(bytes: Buffer): number {
    return bytes.readInt32LE(0);
  }

  statementIn(bytes: Buffer): Statement | undefined {
    if (![READS, WRITES].some((names) => names.test(commandIn(bytes)))) return undefined;
    const at = bytes.lastIndexOf('\u0002$db\0') + '.$db.'.length + 4;
    this.database = { ...this.database, name: bytes.toString('utf8', at, bytes.indexOf(0, at)) };
    return 'ordinary';
  }

  onSent(bytes: Buffer): void {
    const isWrite = WRITES.test(commandIn(bytes));
    this.#writers = isWrite ? [...this.#recorder.open] : [];
    if (isWrite) this.#recorder.noteWrite();
  }

  onReceived(message: Buffer): void {
    if (this.#writers.length > 0 && changesNothing(message)) for (const progress of this.#writers) progress.writes--;
    this.#writers = [];
    this.isIdle = true;
  }

  roleOf(): 'last' {
    return 'last';
  }

  async read(send: Send): Promise<State> {
    const { database } = this;
    const recorder = this.#recorder;
    let rowsLeft = ROWS_MAX;
    let bytesLeft = DATA_BYTES_MAX;
    const batchOf = async (command: object): Promise<Bson.Document[]> => {
      const message = Buffer.concat([Buffer.alloc(BODY_AT), bson().serialize({ ...command, $db: database.name })]);
      message.writeInt32LE(message.length, 0);
      message.writeInt32LE(OP_MSG, 12);
      const reply = Buffer.concat(await send(message));
      bytesLeft -= reply.length;
      const { cursor, errmsg } = bodyOf(reply) as { cursor?: { firstBatch: Bson.Document[] }; errmsg?: string };
      if (cursor === undefined) throw new Error(errmsg);
      return cursor.firstBatch;
    };

    const collections: Record<string, object> = {};
    const documents: Record<string, readonly Bson.Document[]> = {};
    const listed = (await batchOf({ listCollections: 1 })) as { name: string; type: string; options: object }[];
    for (const { name, type, options } of listed.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      if (name.startsWith('system.')) continue;
      collections[name] = { options };
      if (type === 'view') continue;
      const indexes = (await batchOf({ listIndexes: name })).filter((index) => index['name'] !== '_id_');
      collections[name] = { options, indexes: indexes.map(({ v: _version, ns: _namespace, ...index }) => index) };
      const found = await batchOf({ find: name, batchSize: rowsLeft + 1, singleBatch: true });
      rowsLeft -= found.length;
      if (rowsLeft < 0 || bytesLeft < 0) recorder.refuse(database.name);
      if (found.length > 0) documents[name] = found;
    }
    const rows = bson().EJSON.stringify(documents, undefined, 2, { relaxed: false });
    const schema = bson().EJSON.stringify({ collections }, undefined, 2);
    return {
      database,
      rows: recorder.keep(`${hashOf(rows)}.json`, rows),
      bytes: rows.length,
      schema: recorder.keep(`schema-${hashOf(schema)}.json`, schema),
    };
  }
}
