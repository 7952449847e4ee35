/** Makes a command of a client independent of the real server's clock and randomness, or refuses it. */
import type { Timestamp } from 'bson';
import { asDocument, asDocuments, type Document, isDocument, mapFields, typeOf, without } from '../bson.js';
import { type Command, endsTransaction, isInTransaction, isMany, nameOf, statementsOf, usesData } from '../commands.js';
import { PARAMETERS } from './mongod.js';
import { type Pins, Refusal } from './pins.js';
import { pinExpression, pinFilter, pinPipeline, searchesText, SHOWS_STATUS } from './queries.js';

/** With one member, every read sees all commits, and every write concern is met. Time limits are simulated. */
const DROPPED = ['readConcern', 'writeConcern', 'commitQuorum', 'maxTimeMS', '$clusterTime', '$readPreference'];
const STEADY = ['buildInfo', 'connectionStatus', 'getParameter', 'killCursors', 'listDatabases'];
const STATUS = [
  'serverStatus',
  'dbStats',
  'collStats',
  'dataSize',
  'explain',
  'hostInfo',
  'replSetGetStatus',
  'currentOp',
  'top',
  'validate',
];
const REMEDIES: Readonly<Record<string, string | undefined>> = {
  bulkWrite: 'call bulkWrite() on each collection, and not on the client',
  mapReduce: 'use an aggregation',
  createUser: 'leave it out, since every user and password is accepted',
};
/** JavaScript moves such a name to the front of an object. */
const INTEGER = /^(?:0|[1-9]\d*)$/;

function refuseUnsupported(command: Command): void {
  const name = nameOf(command);
  if (!usesData(command) && !endsTransaction(command) && !STEADY.includes(name) && !STATUS.includes(name))
    throw new Refusal(`the command '${name}'`, REMEDIES[name] ?? 'leave it out in simulations');
  if (usesData(command) && ['local', 'config'].includes(command.$db))
    throw new Refusal(`the server's own database '${command.$db}'`, 'use another one');
  if (command['tailable'] === true) throw new Refusal('a tailable cursor', 'poll instead');
  if (asDocument(command['readConcern'])['level'] === 'snapshot' && !isInTransaction(command))
    throw new Refusal("the read concern 'snapshot' outside of a transaction", 'read in a transaction');
  if (name === 'create' && (command['timeseries'] ?? command['expireAfterSeconds'] ?? undefined) !== undefined)
    throw new Refusal(`the time series or expiring collection '${String(command[name])}'`, 'use an ordinary collection with a TTL index');
  const order = Object.keys(asDocument(command['sort']));
  if (order.length > 1 && order.some((field) => INTEGER.test(field)))
    throw new Refusal('a sort by several fields of which one has a number as its name', 'rename that field');
}

function isKindOfTime(kind: unknown): boolean {
  const { $type, ...others } = asDocument(kind);
  return typeof kind === 'boolean' || (($type === 'date' || $type === 'timestamp') && Object.keys(others).length === 0);
}

function pinUpdate(update: unknown, pins: Pins): unknown {
  if (!isDocument(update)) return pinPipeline(update, pins);
  const { $currentDate, ...rest } = update;
  const { $set = {} } = rest;
  if (!isDocument($currentDate) || !isDocument($set)) return update;
  // The server rejects these, in its own words.
  if (Object.entries($currentDate).some(([field, kind]) => field in $set || !isKindOfTime(kind))) return update;
  const times = mapFields($currentDate, (kind) => (asDocument(kind)['$type'] === 'timestamp' ? pins.timestamp() : pins.now()));
  return { ...rest, $set: { ...$set, ...times } };
}

/** The server adds a missing `_id`, and replaces an empty timestamp. */
function pinInserted(document: Document, pins: Pins): Document {
  const stamped = mapFields(document, (value) =>
    typeOf(value) === 'Timestamp' && (value as Timestamp).t === 0 && (value as Timestamp).i === 0 ? pins.timestamp() : value,
  );
  return '_id' in document ? stamped : { _id: pins.objectId(), ...stamped };
}

/** Of a command, or of one of its statements. */
function pinField(name: string, value: unknown, pins: Pins): unknown {
  switch (name) {
    case 'filter':
    case 'query':
    case 'q':
      return pinFilter(value, pins);
    case 'update':
    case 'u':
      return pinUpdate(value, pins);
    case 'projection':
    case 'fields':
    case 'let':
      return pinExpression(value, pins);
    case 'pipeline':
      return pinPipeline(value, pins);
    case 'documents':
      return asDocuments(value).map((document) => pinInserted(document, pins));
    case 'updates':
    case 'deletes':
      return asDocuments(value).map((statement) => mapFields(statement, (field, own) => pinField(own, field, pins)));
    default:
      return value;
  }
}

function withOrderOfText(command: Command, pins: Pins): Command {
  if (statementsOf(command).some((statement) => searchesText(statement.q) && !isMany(statement)))
    pins.cannotPin('$text in a write of one document', 'which the server chooses among the matches');
  if (nameOf(command) !== 'find' || !searchesText(command['filter'])) return command;
  const sort = asDocument(command['sort']);
  return { ...command, sort: { ...sort, _id: sort['_id'] ?? 1 } };
}

/** The private server has other values for these than production. */
const readsOwnParameter = (command: Command): boolean =>
  command['getParameter'] === '*' || isDocument(command['getParameter']) || Object.keys(PARAMETERS).some((name) => name in command);

/** Throws Refusal. The `_id` of an upsert is pinned when it inserts. */
export function pinCommand(command: Command, pins: Pins): Command {
  refuseUnsupported(command);
  const name = nameOf(command);
  if (STATUS.includes(name)) pins.cannotPin(name, SHOWS_STATUS);
  if (name === 'getParameter' && readsOwnParameter(command)) pins.cannotPin(name, SHOWS_STATUS);
  if (command['showRecordId'] === true) pins.cannotPin('showRecordId', SHOWS_STATUS);

  const pinned = mapFields(without(command, DROPPED), (value, field) => pinField(field, value, pins)) as Command;
  pinFilter(command['validator'], pins);
  if (pins.isUsed && (name === 'create' || name === 'collMod'))
    throw new Refusal('a view or validator with $$NOW or $sample', 'move that part into the queries');
  return withOrderOfText(pinned, pins);
}
