/** The bodies of an OpenAPI operation, one for each example. */
import { isObject } from '../../core/values.js';
import { type FormPart, MULTIPART_TYPE, multipartPieces } from '../bodies.js';
import { structured } from '../sources.js';
import { type Fields, fieldsOf, stringOf, Unusable } from './document.js';
import { exactJson, mayHaveLongNumber } from './exact-numbers.js';
import { examplesOf, type Reading } from './examples.js';
import { encoderOf, joined, pairsOf, textOf, verbatim } from './styles.js';

interface Content {
  readonly body: unknown;
  readonly type?: string;
}

export interface Body extends Content {
  /** The name of its example. */
  readonly name: string;
}

const JSON_TYPE = /json|^(?:\*|application)\/\*/i;
const PREFERRED_TYPES = [/json/i, /urlencoded/i, /^text\//i, /^multipart\/form-data/i, /^/];
const NO_BODY: Body = { name: '', body: undefined };

const rankOf = (type: string): number => PREFERRED_TYPES.findIndex((pattern) => pattern.test(type));
const hasStyle = ({ style, explode, allowReserved }: Fields): boolean => (style ?? explode ?? allowReserved) !== undefined;

/** Without a style, each item of an array is a field of its own, unless the whole array is declared as JSON. */
function itemsOf(value: unknown, { contentType }: Fields): readonly unknown[] {
  if (stringOf(contentType).includes('json')) return [exactJson(value)];
  return [value].flat().filter((item) => item !== null);
}

function urlEncoded(fields: Fields, encodings: Fields): string {
  const pairs = Object.entries(fields).flatMap(([name, value]) => {
    const encoding = fieldsOf(encodings[name]);
    return pairsOf(name, hasStyle(encoding) ? value : itemsOf(value, encoding), encoding, encoderOf(encoding));
  });
  return joined(pairs, '&');
}

function partsOf(name: string, value: unknown, encoding: Fields, schema: Fields): readonly FormPart<string>[] {
  if (hasStyle(encoding)) return pairsOf(name, value, encoding, verbatim).map(([key, content]) => ({ name: key, content }));
  const { format, contentMediaType } = fieldsOf(schema['items'] ?? schema);
  const isFile = format === 'binary' || contentMediaType !== undefined;
  const declared = /^[\w.+-]+\/[\w.+-]+/.exec(stringOf(encoding['contentType'] ?? contentMediaType))?.[0];
  return itemsOf(value, encoding).map((item) => ({
    name,
    content: textOf(item),
    filename: isFile ? name : undefined,
    type: declared ?? (isObject(item) ? 'application/json' : undefined),
  }));
}

/** An object stays one where that loses nothing, since GraphQL operations are told apart by their field `query`. */
function jsonBody(value: unknown, schema: Fields): unknown {
  if (typeof value === 'string') {
    const parsed = structured(value, 'json');
    const isSerialized = parsed !== value && (schema['type'] !== 'string' || typeof parsed === 'string' || isObject(parsed));
    if (isSerialized) return value;
  }
  const json = exactJson(value);
  return isObject(value) && !mayHaveLongNumber(json) ? value : json;
}

/** Undefined for a structure in a format such as XML. */
function contentOf({ references }: Reading, type: string, media: Fields, value: unknown): Content | undefined {
  const encodings = fieldsOf(media['encoding']);
  if (/ndjson|jsonl/i.test(type) && typeof value === 'string') return { body: value, type };
  if (JSON_TYPE.test(type))
    return { body: jsonBody(value, fieldsOf(media['schema'])), type: type.includes('*') ? 'application/json' : type };
  if (/urlencoded/i.test(type) && isObject(value)) return { body: urlEncoded(fieldsOf(value), encodings), type };
  if (/^multipart\/form-data/i.test(type) && isObject(value)) {
    const properties = fieldsOf(references.resolved(media['schema'])['properties']);
    const parts = Object.entries(value).flatMap(([name, one]) =>
      partsOf(name, one, fieldsOf(encodings[name]), references.resolved(properties[name])),
    );
    return { body: multipartPieces(parts).join(''), type: MULTIPART_TYPE };
  }
  if (isObject(value) && !/^text\/(?!xml)/i.test(type)) return undefined;
  return { body: textOf(value), type: type.replace('text/*', 'text/plain') };
}

/** Throws Unusable. Takes a Request Body Object. */
export function bodiesOf(reading: Reading, { content, required }: Fields): readonly Body[] {
  const types = Object.keys(fieldsOf(content)).sort((one, other) => rankOf(one) - rankOf(other));
  if (types.length === 0) return [NO_BODY];
  for (const type of types) {
    const media = fieldsOf(fieldsOf(content)[type]);
    const bodies = examplesOf(reading, media).flatMap(([name, value]) => {
      const written = contentOf(reading, type, media, value);
      if (written === undefined) reading.leaveOut(`an example for ${type} is no string; write it as one, or in 'requests'`);
      return written === undefined ? [] : [{ name, ...written }];
    });
    if (bodies.length > 0) return bodies;
  }
  const reason = `its body has no example for ${types.join(' or ')}`;
  if (required === true) throw new Unusable(`${reason}; add one, or write it in 'requests'`);
  reading.leaveOut(`${reason}, so it is sent only without a body`);
  return [NO_BODY];
}
