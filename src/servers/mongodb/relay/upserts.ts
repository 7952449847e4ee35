/** The second half of an upsert: the insert after its search has found nothing. */
import type { ObjectId } from 'bson';
import { asDocument, asDocuments, type Document, typeOf } from '../bson.js';
import { type Failure, isMany, nameOf, type Statement } from '../commands.js';
import { CODES } from './replies.js';

const MATCHES_NOTHING = { $nor: [{ _id: { $exists: true } }] };

type Condition = readonly [path: string, condition: unknown];

const isId = (path: string): boolean => path === '_id' || path.startsWith('_id.');

/** The server reads `$in` with one value as an equality. */
function isEquality(condition: unknown): boolean {
  if (typeOf(condition) === 'BSONRegExp') return false;
  const operators = asDocument(condition);
  const isSingle = Array.isArray(operators['$in']) && operators['$in'].length === 1;
  return !nameOf(operators).startsWith('$') || '$eq' in operators || isSingle;
}

/** The conditions that must all hold. */
const conditionsOf = (filter: unknown): readonly Condition[] =>
  Object.entries(asDocument(filter)).flatMap(([path, value]) =>
    path === '$and' ? asDocuments(value).flatMap(conditionsOf) : [[path, value]],
  );

function givesId({ q, u }: Statement): boolean {
  if (conditionsOf(q).some(([path, condition]) => isId(path) && isEquality(condition))) return true;
  const update = asDocument(u);
  const stages = asDocuments(u).flatMap(({ $set, $addFields, $replaceWith, $replaceRoot }) => [
    $set,
    $addFields,
    $replaceWith,
    asDocument($replaceRoot)['newRoot'],
  ]);
  return [update, update['$set'], update['$setOnInsert'], ...stages].some((fields) => Object.keys(asDocument(fields)).some(isId));
}

const overlaps = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);

function valueOf(equality: unknown): unknown {
  const operators = asDocument(equality);
  if (!nameOf(operators).startsWith('$')) return equality;
  return '$eq' in operators ? operators['$eq'] : (operators['$in'] as readonly unknown[])[0];
}

/** The paths whose result depends on the value that the filter gives them. */
function pathsReadBy(update: Document): readonly string[] {
  const { $set: _set, $setOnInsert: _setOnInsert, ...others } = update;
  const targets = Object.values(asDocument(update['$rename'])).map(String);
  return [...Object.values(others).flatMap((fields) => Object.keys(asDocument(fields))), ...targets];
}

/**
 * The server copies the equalities of a filter into the new document in the order of a hash table, which differs between its processes.
 * So the update sets them, where that has the same result.
 */
function withFixedOrder({ q, u }: Statement): Statement {
  const conditions = conditionsOf(q);
  const update = asDocument(u);
  const isField = ([path, condition]: Condition): boolean =>
    !path.startsWith('$') && !isId(path) && isEquality(condition) && typeOf(valueOf(condition)) !== 'BSONRegExp';
  const fields = conditions.filter(isField);
  const isReplacement = !Array.isArray(u) && !nameOf(update).startsWith('$');
  if (fields.length < 2 || isReplacement) return { q, u };

  const overwritten = Object.keys({ ...asDocument(update['$set']), ...asDocument(update['$setOnInsert']) });
  const isFree = (field: Condition): boolean => {
    const others = [...fields.filter((other) => other !== field).map(([path]) => path), ...overwritten.filter((path) => path !== field[0])];
    return ![...others, ...pathsReadBy(update)].some((path) => overlaps(path, field[0]));
  };
  const moved = fields.filter(isFree);
  const kept = conditions.filter((condition) => !moved.includes(condition)).map(([path, condition]) => ({ [path]: condition }));
  const values = moved.filter(([path]) => !overwritten.includes(path)).map(([path, condition]) => [path, valueOf(condition)] as const);
  const filter = { $and: [{}, ...kept] };
  if (values.length === 0) return { q: filter, u };
  if (!Array.isArray(u))
    return { q: filter, u: { ...update, $setOnInsert: { ...asDocument(update['$setOnInsert']), ...Object.fromEntries(values) } } };
  return { q: filter, u: [{ $set: Object.fromEntries(values.map(([path, $literal]) => [path, { $literal }])) }, ...u] };
}

/** Its filter matches nothing, and the new document gets the same fields. Every kind of update takes the `_id` from its filter. */
export function inserting(statement: Statement, newId: () => ObjectId): Statement {
  const { q, u } = withFixedOrder(statement);
  return { q: { $and: [q, givesId(statement) ? MATCHES_NOTHING : { _id: newId() }] }, u };
}

/** Whether the server would run the upsert again: its filter has only equalities, on exactly the fields of the violated index. */
export function isRetried(statement: Statement, failure: Failure | undefined): boolean {
  if (Number(failure?.code) !== CODES.DuplicateKey || isMany(statement)) return false;
  const conditions = conditionsOf(statement.q);
  const indexed = Object.keys(asDocument(failure?.['keyPattern']));
  return conditions.length === indexed.length && conditions.every(([path, condition]) => indexed.includes(path) && isEquality(condition));
}
