/** Puts the parameters of an OpenAPI operation into its path, query and headers. */
import { type Fields, fieldsOf, isSendable, stringOf, Unusable } from './document.js';
import { exactJson } from './exact-numbers.js';
import { examplesOf, type Reading } from './examples.js';
import { encoderOf, joined, pairsOf, segmentOf, textOf, verbatim } from './styles.js';

/** The specification ignores `Authorization` too, but documents use it for the only credentials that they have. */
const IGNORED_HEADER = /^(?:accept|content-type|content-length)$/i;
const PLACES = ['path', 'query', 'header', 'cookie', 'formData'];

/** A parameter with its value. */
export interface Argument {
  readonly name: string;
  readonly value: unknown;
  readonly parameter: Fields;
}

const lacking = (name: string): Unusable => new Unusable(`its parameter '${name}' has no example; give it a value in 'parameters'`);

function exampleOf(reading: Reading, parameter: Fields): unknown {
  if (parameter['in'] === 'header' && IGNORED_HEADER.test(stringOf(parameter['name']))) return undefined;
  const [type, media] = Object.entries(fieldsOf(parameter['content']))[0] ?? [];
  const value = examplesOf(reading, { ...parameter, ...fieldsOf(media) })[0]?.[1];
  return type === undefined || value === undefined || typeof value === 'string' ? value : exactJson(value);
}

/** Throws Unusable. @param values by name, in place of the examples */
export function argumentsOf(reading: Reading, parameters: readonly Fields[], values: Fields): readonly Argument[] {
  return parameters.flatMap((parameter) => {
    const name = stringOf(parameter['name']);
    const place = stringOf(parameter['in']);
    if (!PLACES.includes(place)) {
      reading.leaveOut(`its parameter '${name}' has the unknown location '${place}'`);
      return [];
    }
    const value = (Object.hasOwn(values, name) ? values[name] : undefined) ?? exampleOf(reading, parameter);
    if (value !== undefined) return [{ name, value, parameter }];
    // The option `headers` may have it.
    if (parameter['required'] !== true || place === 'header' || place === 'cookie') return [];
    throw lacking(name);
  });
}

export const argumentsIn = (place: string, all: readonly Argument[]): readonly Argument[] =>
  all.filter(({ parameter }) => parameter['in'] === place);

/** Since 3.0.4 and 3.1.1, an example may be serialized already, as in `;color=blue` and `?color=blue`. */
function inPath({ name, value, parameter }: Argument): string {
  const prefix = { matrix: ';', label: '.' }[stringOf(parameter['style'])];
  if (prefix !== undefined && stringOf(value).startsWith(prefix)) return stringOf(value);
  return segmentOf(name, value, parameter, encodeURIComponent);
}

function inQuery({ name, value, parameter }: Argument): string {
  const serialized = stringOf(value).replace(/^\?/, '');
  if (['=', '[', '%5B'].some((next) => serialized.startsWith(name + next))) return serialized;
  return joined(pairsOf(name, value, parameter, encoderOf(parameter)), '&');
}

/** The path with its query. Throws Unusable. @param values for a part of the template that no parameter describes */
export function targetOf(template: string, all: readonly Argument[], values: Fields): string {
  const path = template.replace(/\{([^}]+)\}/g, (_all, name: string) => {
    const argument = argumentsIn('path', all).find((one) => one.name === name);
    if (argument !== undefined) return inPath(argument);
    if (!Object.hasOwn(values, name)) throw lacking(name);
    return encodeURIComponent(textOf(values[name]));
  });
  const query = argumentsIn('query', all).map(inQuery).filter(Boolean).join('&');
  return query === '' ? path : `${path}${path.includes('?') ? '&' : '?'}${query}`;
}

/** Throws Unusable. */
export function headersOf(all: readonly Argument[]): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const { name, value, parameter } of all) {
    if (parameter['in'] === 'header') headers[name] = segmentOf(name, value, parameter, verbatim).trim();
    if (parameter['in'] !== 'cookie') continue;
    const cookies = joined(pairsOf(name, value, parameter, verbatim), '; ');
    headers['cookie'] = headers['cookie'] === undefined ? cookies : `${headers['cookie']}; ${cookies}`;
  }
  const wrong = Object.entries(headers).find((header) => !isSendable(header));
  if (wrong !== undefined) throw new Unusable(`its header '${wrong[0]}' has characters that HTTP does not allow`);
  return headers;
}
