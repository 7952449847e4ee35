/**
 * Pins the filters, expressions and pipelines of a command. It follows their grammar, so a user's data is never mistaken for an operator:
 * `{ note: '$$NOW' }` is a string in a filter or a document, and the time only in an expression.
 */
import { asDocument, asDocuments, type Document, isDocument, mapFields } from '../bson.js';
import { type Pins, Refusal } from './pins.js';

const LOGICAL = ['$and', '$or', '$nor'];
const UNORDERED_SETS = ['$setUnion', '$setIntersection'];
const STATUS_STAGES = ['$collStats', '$indexStats', '$planCacheStats', '$currentOp', '$listSessions', '$listLocalSessions', '$listCatalog'];
const FROM_THE_CLIENT = 'pass a random number from the client, or use $sample';
const RUNS_JAVASCRIPT = "which runs JavaScript with the server's own clock and randomness";
/** A field that exists only between two stages. */
const ORDER = '_kelpieOrder';

export const SHOWS_STATUS = 'which shows the state of the real server';

const sorted = (input: unknown): Document => ({ $sortArray: { input, sortBy: 1 } });

export function pinExpression(value: unknown, pins: Pins): unknown {
  if (value === '$$NOW') return pins.now();
  if (value === '$$CLUSTER_TIME') return pins.timestamp();
  if (Array.isArray(value)) return value.map((item) => pinExpression(item, pins));
  if (!isDocument(value) || '$literal' in value) return value;
  if ('$rand' in value) throw new Refusal('$rand', FROM_THE_CLIENT);
  if ('$currentDate' in value) return pins.now();
  for (const name of ['$function', '$accumulator']) if (name in value) pins.cannotPin(name, RUNS_JAVASCRIPT);
  // In a projection, $elemMatch has a filter.
  const pinned = mapFields(value, (field, name) => (name === '$elemMatch' ? field : pinExpression(field, pins)));
  return UNORDERED_SETS.some((name) => name in value) ? sorted(pinned) : pinned;
}

export function pinFilter(filter: unknown, pins: Pins): unknown {
  if (!isDocument(filter)) return filter;
  if ('$sampleRate' in filter) throw new Refusal('$sampleRate', FROM_THE_CLIENT);
  if ('$where' in filter) pins.cannotPin('$where', RUNS_JAVASCRIPT);
  return mapFields(filter, (value, name) => {
    if (name === '$expr') return pinExpression(value, pins);
    return LOGICAL.includes(name) && Array.isArray(value) ? value.map((part) => pinFilter(part, pins)) : value;
  });
}

/** The server collects the matches of a text search in a hash table. */
export function searchesText(filter: unknown): boolean {
  const parts = LOGICAL.flatMap((name) => asDocuments(asDocument(filter)[name]));
  return '$text' in asDocument(filter) || parts.some(searchesText);
}

/** An array would sort by its least item, so the key is wrapped. A later `$sort` would replace this one if it had no limit. */
const orderedBy = (key: unknown): readonly Document[] => [
  { $set: { [ORDER]: { key } } },
  { $sort: { [ORDER]: 1 } },
  { $unset: ORDER },
  { $limit: Number.MAX_SAFE_INTEGER },
];

function sortingArrays(fields: readonly string[]): readonly Document[] {
  return fields.length === 0 ? [] : [{ $set: Object.fromEntries(fields.map((field) => [field, sorted(`$${field}`)])) }];
}

const sortingSets = (accumulators: unknown): readonly Document[] =>
  sortingArrays(Object.entries(asDocument(accumulators)).flatMap(([field, value]) => ('$addToSet' in asDocument(value) ? [field] : [])));

/** The stages that give a fixed order to what this one leaves in the order of a hash table. */
function orderAfter(name: string, body: unknown): readonly Document[] {
  const { output, as } = asDocument(body);
  switch (name) {
    case '$group':
      return [...sortingSets(body), ...orderedBy('$_id')];
    case '$sortByCount':
      return orderedBy([{ $subtract: [0, '$count'] }, '$_id']);
    case '$bucket':
    case '$bucketAuto':
    case '$setWindowFields':
      return sortingSets(output);
    case '$graphLookup':
      return sortingArrays([String(as)]);
    case '$match':
      return searchesText(body) ? orderedBy('$_id') : [];
    default:
      return [];
  }
}

function pinBody(name: string, body: unknown, pins: Pins): unknown {
  if (name === '$match') return pinFilter(body, pins);
  if (name === '$facet' && isDocument(body)) return mapFields(body, (pipeline) => pinPipeline(pipeline, pins));
  if (!['$lookup', '$unionWith', '$graphLookup', '$geoNear', '$merge'].includes(name) || !isDocument(body))
    return pinExpression(body, pins);
  return mapFields(body, (value, field) => {
    if (field === 'pipeline' || field === 'whenMatched') return pinPipeline(value, pins);
    return field === 'query' || field === 'restrictSearchWithMatch' ? pinFilter(value, pins) : pinExpression(value, pins);
  });
}

function pinStage(stage: unknown, pins: Pins): readonly unknown[] {
  const [first, second] = Object.entries(asDocument(stage));
  if (first === undefined || second !== undefined) return [stage];
  const [name, body] = first;
  if (name === '$changeStream') throw new Refusal('a change stream ($changeStream)', 'turn watch() off in simulations, or poll instead');
  if (STATUS_STAGES.includes(name)) pins.cannotPin(name, SHOWS_STATUS);
  if (name === '$out' || name === '$merge') pins.cannotPin(name, 'for which the server generates any missing _id');
  if (name !== '$sample') return [{ [name]: pinBody(name, body, pins) }, ...orderAfter(name, body)];
  const { size, ...others } = asDocument(body);
  const count = typeof size === 'string' ? Number.NaN : Math.trunc(Number(size));
  // The server rejects these in its own words, or returns nothing.
  if (!(count > 0) || Object.keys(others).length > 0) return [stage];
  return [...orderedBy({ $toHashedIndexKey: { document: '$$ROOT', salt: pins.random() } }), { $limit: count }];
}

export const pinPipeline = (pipeline: unknown, pins: Pins): unknown =>
  Array.isArray(pipeline) ? pipeline.flatMap((stage) => pinStage(stage, pins)) : pipeline;
