/** MongoDB has no sequences, so apps count in a document such as `{ _id: 'invoice', seq: 7 }`. Its name has all that is needed to set it. */
import type { JsonValue } from '../../../simulation-api/sim.js';
import { type Document, typeOf } from '../../../servers/mongodb/bson.js';
import { plain } from '../../../servers/mongodb/values.js';

export interface Counter {
  readonly database: string;
  readonly collection: string;
  readonly filter: Readonly<Record<string, JsonValue>>;
  readonly field: string;
}

const NAME = /^collection (.*?)\.([^.]*?) of (\{.*\}) in (\S+)$/;

/** Its own id and times differ between runs, and Mongoose adds `__v`. */
const isIncidental = ([name, value]: readonly [string, unknown]): boolean =>
  name === '__v' || value instanceof Date || (name === '_id' && typeOf(value) === 'ObjectId');

/** The name and value of the counter, if the document has one integer and only strings and ObjectIds besides it. */
export function counterIn(database: string, collection: string, document: Document): Readonly<Record<string, number>> {
  const fields = Object.entries(document).filter((field) => !isIncidental(field));
  const [count, another] = fields.filter(([, value]) => typeof value !== 'string' && value !== null && typeOf(value) !== 'ObjectId');
  if (count === undefined || another !== undefined || count[0] === '_id') return {};
  const value = plain(count[1]);
  const scope = fields.filter((field) => field !== count);
  const filter = JSON.stringify(
    Object.fromEntries(scope.map(([name, own]) => [name, typeOf(own) === 'ObjectId' ? { $oid: plain(own) } : own])),
  );
  return Number.isInteger(value) ? { [`collection ${collection}.${count[0]} of ${filter} in ${database}`]: Number(value) } : {};
}

/** Undefined for that of another store. */
export function counterNamed(name: string): Counter | undefined {
  const [, collection = '', field = '', filter, database = ''] = NAME.exec(name) ?? [];
  return filter === undefined ? undefined : { database, collection, field, filter: JSON.parse(filter) as Counter['filter'] };
}
