/** The second half of an upsert: the insert after its search has found nothing. */
import type { ObjectId } from 'bson';
import { asDocument, asDocuments, type Document, typeOf } from '../bson.js';
import { type Failure, isMany, nameOf, type Statement } from '../commands.js';
import { CODES } from './replies.js';

const MATCHES_NOTHING = { $nor: [{ _id: { $exists: true } }] };

const isId = (path: string): boolean => path === '_id' || path.startsWith('_id.');

/** The server reads `$in` with one value as an equality. */
function isEquality(condition: unknown): boolean {
  if (typeOf(condition) === 'BSONRegExp') return false;
  const operators = asDocument(condition);
  const isSingle = Array.isArray(operators['$in']) && operators['$in'].length === 1;
  return !nameOf(operators).startsWith('$') || '$eq' in operators || isSingle;
}

/** The conditions that must all hold. */
const conditionsOf = (filter: unknown): readonly (readonly [path: string, condition: unknown])[] =>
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

/** A filter that matches nothing, and gives the new document the same fields. Every kind of update takes the `_id` from its filter. */
export const insertingFilter = (statement: Statement, newId: () => ObjectId): Document => ({
  $and: [statement.q, givesId(statement) ? MATCHES_NOTHING : { _id: newId() }],
});

/** Whether the server would run the upsert again: its filter has only equalities, on exactly the fields of the violated index. */
export function isRetried(statement: Statement, failure: Failure | undefined): boolean {
  if (Number(failure?.code) !== CODES.DuplicateKey || isMany(statement)) return false;
  const conditions = conditionsOf(statement.q);
  const indexed = Object.keys(asDocument(failure?.['keyPattern']));
  return conditions.length === indexed.length && conditions.every(([path, condition]) => indexed.includes(path) && isEquality(condition));
}
