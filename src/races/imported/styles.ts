/** Writes the value of a parameter by its `style` and `explode` (OpenAPI 3.1.1, "Style Examples"). */
import { isObject } from '../../core/values.js';
import { type Fields, stringOf, Unusable } from './document.js';
import { exactJson } from './exact-numbers.js';

type Encode = (text: string) => string;
export type Pair = readonly [name: string, value: string];

/** `tabDelimited` is our name for the format `tsv` of Swagger 2. */
const DELIMITERS: Readonly<Record<string, string>> = { spaceDelimited: ' ', pipeDelimited: '|', tabDelimited: '\t' };
const SWAGGER_STYLES: Readonly<Record<string, string>> = { ssv: 'spaceDelimited', pipes: 'pipeDelimited', tsv: 'tabDelimited' };
const STYLES = ['form', 'simple', 'label', 'matrix', 'deepObject', ...Object.keys(DELIMITERS)];

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : value === null ? '' : exactJson(value));

export const verbatim: Encode = (text) => text;
const formEncoded: Encode = (text) => new URLSearchParams({ '': text }).toString().slice(1);
const keepingReserved: Encode = (text) => text.replace(/%(?![\da-f]{2})|[^\w%.~:/?@!$&'()*+,;=[\]-]+/gi, encodeURIComponent);

/** For a query or a URL-encoded body. */
export const encoderOf = ({ allowReserved }: Fields): Encode => (allowReserved === true ? keepingReserved : formEncoded);

export const joined = (pairs: readonly Pair[], separator: string): string => pairs.map((pair) => pair.join('=')).join(separator);

export const styleOfSwagger = ({ collectionFormat }: Fields): Fields => ({
  style: SWAGGER_STYLES[stringOf(collectionFormat)],
  explode: collectionFormat === 'multi',
});

/** The specification leaves nested values open. They are written as the package `qs` reads them. */
function deepPairs(name: string, value: unknown, encode: Encode): readonly Pair[] {
  if (!isObject(value)) return [[encode(name), encode(textOf(value))]];
  return Object.entries(value).flatMap(([key, inner]) => deepPairs(`${name}[${key}]`, inner, encode));
}

/** For a query, a form or a cookie. Throws Unusable. @param rules a Parameter Object or an Encoding Object */
export function pairsOf(name: string, value: unknown, rules: Fields, encode: Encode): readonly Pair[] {
  const style = stringOf(rules['style']) || 'form';
  if (!STYLES.includes(style)) throw new Unusable(`its parameter '${name}' has the unknown style '${style}'`);
  if (style === 'deepObject' || !isObject(value)) return deepPairs(name, value, encode);
  const isList = Array.isArray(value);
  const exploded = Object.entries(value).map(([key, item]): Pair => [encode(isList ? name : key), encode(textOf(item))]);
  if ((rules['explode'] ?? style === 'form') === true) return exploded;
  const items = isList ? exploded.map(([, item]) => item) : exploded.flat();
  const delimiter = DELIMITERS[style] ?? ',';
  return [[encode(name), items.join(encode === verbatim ? delimiter : encodeURI(delimiter))]];
}

/** For a path or a header. Throws Unusable. */
export function segmentOf(name: string, value: unknown, { style = 'simple', explode }: Fields, encode: Encode): string {
  const pairs = pairsOf(name, value, { style, explode }, encode);
  if (style === 'matrix') return pairs.map(([key, item]) => (item === '' ? `;${key}` : `;${key}=${item}`)).join('');
  const hasKeys = explode === true && isObject(value) && !Array.isArray(value);
  const items = pairs.map(([key, item]) => (hasKeys ? `${key}=${item}` : item));
  return style === 'label' ? `.${items.join('.')}` : items.join(',');
}
