/** Commands and their results as reports show them: in the words of the driver's methods. */
import { cut } from '../session-events.js';
import { asDocument, asDocuments, type Document, isDocument, typeOf } from './bson.js';
import {
  batchOf,
  changesIn,
  collectionOf,
  type Command,
  failureOf,
  isMany,
  isUpsert,
  nameOf,
  type Reply,
  statementsOf,
} from './commands.js';
import { plain } from './values.js';

const ITEMS_MAX = 4;
const STRING_LENGTH_MAX = 60;
/** Its counter, which tells the ObjectIds of a run apart. */
const ID_DIGITS = 6;

const counted = (count: number): string => `${count} ${count === 1 ? 'document' : 'documents'}`;

function shown(value: unknown): string {
  if (Array.isArray(value))
    return `[${[...value.slice(0, ITEMS_MAX).map(shown), ...(value.length > ITEMS_MAX ? ['...'] : [])].join(', ')}]`;
  if (value instanceof Date) return JSON.stringify(value).replaceAll('"', '');
  if (typeOf(value) === 'ObjectId') return `ObjectId(..${String(value).slice(-ID_DIGITS)})`;
  const fields = isDocument(value) ? value : plain(value);
  if (!isDocument(fields)) return typeof fields === 'string' ? `'${cut(fields, STRING_LENGTH_MAX)}'` : String(fields);
  const all = Object.entries(fields).map(([name, field]) => `${name}: ${shown(field)}`);
  return all.length === 0 ? '{}' : `{ ${all.join(', ')} }`;
}

const hasOperators = (update: unknown): boolean => Array.isArray(update) || nameOf(asDocument(update)).startsWith('$');

/** The name of the driver's method. */
export function methodOf(command: Command): string {
  const name = nameOf(command);
  const [first = {}, second] = statementsOf(command);
  if (second !== undefined) return 'bulkWrite';
  switch (name) {
    case 'find':
      return Number(command['limit']) === 1 ? 'findOne' : name;
    case 'insert':
      return asDocuments(command['documents']).length === 1 ? 'insertOne' : 'insertMany';
    case 'delete':
      return isMany(first) ? 'deleteMany' : 'deleteOne';
    case 'update':
      if (!hasOperators(first.u)) return 'replaceOne';
      return isMany(first) ? 'updateMany' : 'updateOne';
    case 'findAndModify':
      if (first.u === undefined) return 'findOneAndDelete';
      return hasOperators(first.u) ? 'findOneAndUpdate' : 'findOneAndReplace';
    default:
      return name;
  }
}

/** That of the first statement, or of the first stage. */
export const filterOf = (command: Command): Document =>
  asDocument(statementsOf(command)[0]?.q ?? command['filter'] ?? command['query'] ?? asDocuments(command['pipeline'])[0]?.['$match']);

function argumentsOf(command: Command): readonly unknown[] {
  const [first, second] = statementsOf(command);
  if (second !== undefined) return [statementsOf(command).map(({ q, u }) => (u === undefined ? [q] : [q, u]))];
  if (first !== undefined) return [first.q, first.u, isUpsert(first) ? { upsert: true } : undefined];
  const { documents, indexes, pipeline, key, filter, query, sort } = command;
  if (Array.isArray(documents)) return documents.length === 1 ? documents : [documents];
  if (Array.isArray(indexes)) return asDocuments(indexes).flatMap((index) => [index['key'], index['unique'] && { unique: true }]);
  return [pipeline, key, filter, query, sort && { sort }];
}

/** Such as `carts.updateOne({ customer: 'a' }, { $inc: { count: 1 } })`. */
export function textOf(command: Command): string {
  const collection = collectionOf(command);
  if (collection === '') return nameOf(command);
  const args = argumentsOf(command).filter(Boolean);
  return cut(`${collection}.${methodOf(command)}(${args.map(shown).join(', ')})`);
}

/** Reports cut a result short, so the `_id` of a single document goes last. */
function found(documents: readonly unknown[]): string {
  if (documents.length !== 1) return counted(documents.length);
  const { _id, ...rest } = asDocument(documents[0]);
  return shown(_id === undefined ? rest : { ...rest, _id });
}

function resultOfUpdate(reply: Reply): string {
  const changes = changesIn(reply);
  if (changes === 0) return `${counted(Number(reply['n']))} matched`;
  return `${counted(changes)} ${asDocuments(reply['upserted']).length === changes ? 'inserted' : 'changed'}`;
}

/** What the command has done, or the message of its error. */
export function resultOf(command: Command, reply: Reply): string {
  const failure = failureOf(reply);
  if (failure !== undefined) return (failure.errmsg ?? '').replace(/^.*:: caused by :: |^Caused by ::\s*(?::: )?| :: Please retry.*/g, '');
  if (reply.cursor !== undefined) return found(batchOf(reply));
  switch (nameOf(command)) {
    case 'insert':
      return `${counted(changesIn(reply))} inserted`;
    case 'delete':
      return `${counted(changesIn(reply))} deleted`;
    case 'update':
      return resultOfUpdate(reply);
    case 'findAndModify':
      if (asDocument(reply['lastErrorObject'])['upserted'] !== undefined) return '1 document inserted';
      return found(changesIn(reply) === 0 ? [] : [reply['value']]);
    case 'count':
      return counted(Number(reply['n']));
    case 'distinct':
      return shown(reply['values']);
    default:
      return 'ok';
  }
}
