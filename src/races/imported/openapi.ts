/** The requests that the examples of an OpenAPI 3 or Swagger 2 document describe. */
import { UsageError } from '../../core/usage-error.js';
import type { RaceRequest } from '../definition.js';
import { type Fields, fieldsOf, type Imported, listOf, stringOf } from './document.js';

const METHODS = ['get', 'put', 'post', 'delete', 'patch'];
/** Bounds references and schemas that contain themselves. */
const DEPTH_MAX = 12;

class Unusable extends Error {}

class Examples {
  readonly #document: unknown;

  constructor(document: unknown) {
    this.#document = document;
  }

  /** Follows `$ref`. Fields beside it win. */
  resolved(value: unknown, depth = 0): Fields {
    const { $ref: reference, ...own } = fieldsOf(value);
    if (typeof reference !== 'string') return own;
    if (!reference.startsWith('#/')) throw new Unusable(`it refers to another file, ${reference}; bundle the document`);
    const names = reference.split('/').slice(1);
    const keys = names.map((name) => decodeURIComponent(name).replaceAll('~1', '/').replaceAll('~0', '~'));
    const target = keys.reduce((at: unknown, key) => (Array.isArray(at) ? listOf(at)[Number(key)] : fieldsOf(at)[key]), this.#document);
    if (target === undefined || depth > DEPTH_MAX) throw new Unusable(`its reference ${reference} leads nowhere`);
    return { ...this.resolved(target, depth + 1), ...own };
  }

  /** The examples of a parameter or a body, by their names. */
  of(holder: Fields): readonly (readonly [name: string, value: unknown])[] {
    const named = Object.entries(fieldsOf(holder['examples'] ?? holder['x-examples'])).flatMap(([name, one]) => {
      const example = this.resolved(one);
      const value = 'examples' in holder ? example['value'] : (example['value'] ?? one);
      return value === undefined ? [] : [[name, value] as const];
    });
    if (named.length > 0) return named;
    const value = holder['example'] ?? holder['x-example'] ?? this.#ofSchema(holder['schema'] ?? holder, []);
    return value === undefined ? [] : [['', value]];
  }

  /** Undefined if a required part has no example. @param outer the references that lead here */
  #ofSchema(given: unknown, outer: readonly unknown[]): unknown {
    const { $ref: reference } = fieldsOf(given);
    if (outer.length > DEPTH_MAX || (reference !== undefined && outer.includes(reference))) return undefined;
    const inner = (schema: unknown): unknown => this.#ofSchema(schema, [...outer, reference]);
    const schema = this.resolved(given);
    const stated = schema['example'] ?? listOf(schema['examples'])[0] ?? schema['const'] ?? schema['default'] ?? listOf(schema['enum'])[0];
    if (stated !== undefined) return stated;
    if (schema['items'] !== undefined)
      return [inner(schema['items'])].every((item) => item !== undefined) ? [inner(schema['items'])] : undefined;
    const choice = listOf(schema['oneOf'] ?? schema['anyOf'])
      .map(inner)
      .find((one) => one !== undefined);
    const parts = [choice, ...listOf(schema['allOf']).map(inner)].filter((one) => one !== undefined);
    if (parts.length === 1 && schema['properties'] === undefined) return parts[0];
    const properties = Object.entries(fieldsOf(schema['properties'])).filter(([, one]) => this.resolved(one)['readOnly'] !== true);
    const values = properties.map(([name, one]) => [name, inner(one)] as const).filter(([, value]) => value !== undefined);
    const object: Fields = Object.fromEntries([...parts.flatMap((part) => Object.entries(fieldsOf(part))), ...values]);
    const lacksOne = properties.some(([name]) => listOf(schema['required']).includes(name) && object[name] === undefined);
    return lacksOne || Object.keys(object).length === 0 ? undefined : object;
  }
}

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : Array.isArray(value) ? value.map(textOf).join() : JSON.stringify(value);
const formOf = (value: unknown): URLSearchParams =>
  new URLSearchParams(Object.entries(fieldsOf(value)).map(([name, one]): [string, string] => [name, textOf(one)]));

function bodiesOf(
  examples: Examples,
  operation: Fields,
  swaggerBody: Fields | undefined,
): readonly (readonly [name: string, body: unknown, type?: string])[] {
  const { content, required } = examples.resolved(operation['requestBody']);
  const media = swaggerBody === undefined ? Object.entries(fieldsOf(content)) : [['application/json', swaggerBody] as const];
  if (media.length === 0) return [['', undefined]];
  const [type, holder] = media.find(([name]) => name.includes('json')) ?? media.find(([name]) => /urlencoded|^text\//.test(name)) ?? [];
  if (type === undefined) throw new Unusable(`its body is ${media[0]?.[0]}; write it in 'requests'`);
  const found = examples.of(fieldsOf(holder));
  if (found.length === 0 && (required ?? swaggerBody?.['required']) === false) return [['', undefined]];
  if (found.length === 0) throw new Unusable('its body has no example');
  return found.map(([name, value]) => [name, type.includes('urlencoded') && typeof value !== 'string' ? formOf(value) : value, type]);
}

function requestsOf(
  examples: Examples,
  method: string,
  template: string,
  operation: Fields,
  common: unknown,
  values: Fields,
): readonly (readonly [string, RaceRequest])[] {
  const all = [...listOf(common), ...listOf(operation['parameters'])].map((one) => examples.resolved(one));
  const parameters = [...new Map(all.map((one) => [`${stringOf(one['in'])} ${stringOf(one['name'])}`, one])).values()];
  const [query, form, headers] = [new URLSearchParams(), new URLSearchParams(), {} as Record<string, string>];
  let path = template;
  for (const parameter of parameters.filter((one) => one['in'] !== 'body')) {
    const [name, place] = [stringOf(parameter['name']), parameter['in']];
    const value = (Object.hasOwn(values, name) ? values[name] : undefined) ?? examples.of(parameter)[0]?.[1];
    if (value === undefined && (place === 'path' || (parameter['required'] === true && place !== 'header')))
      throw new Unusable(`its parameter '${name}' has no example; give it a value in 'parameters'`);
    if (value === undefined) continue;
    if (place === 'path') path = path.replaceAll(`{${name}}`, encodeURIComponent(textOf(value)));
    else if (place === 'header') headers[name] = textOf(value);
    else if (place === 'cookie') headers['cookie'] = [headers['cookie'] ?? [], `${name}=${textOf(value)}`].flat().join('; ');
    else for (const item of [value].flat()) (place === 'query' ? query : form).append(name, textOf(item));
  }
  path = path.replace(/\{([^}]+)\}/g, (_all, name: string) => {
    if (!Object.hasOwn(values, name)) throw new Unusable(`its parameter '${name}' has no example; give it a value in 'parameters'`);
    return encodeURIComponent(textOf(values[name]));
  });
  const bodies =
    form.size > 0
      ? [['', form] as const]
      : bodiesOf(
          examples,
          operation,
          parameters.find((one) => one['in'] === 'body'),
        );
  return bodies.map(([example, body, type]) => [
    bodies.length > 1 ? ` (${example})` : '',
    [
      method,
      query.size > 0 ? `${path}?${query.toString()}` : path,
      body,
      { ...headers, ...(type === undefined ? {} : { 'content-type': type }) },
    ],
  ]);
}

function basePathOf({ servers, basePath }: Fields): string {
  const { url, variables } = fieldsOf(listOf(servers)[0]);
  const address = stringOf(url).replace(/\{([^}]+)\}/g, (_all, name: string) =>
    textOf(fieldsOf(fieldsOf(variables)[name])['default'] ?? name),
  );
  return (stringOf(basePath) || address.replace(/^(?:\w+:)?\/\/[^/]*/, '').replace(/^(?!\/|$)\.?\/?/, '/')).replace(/\/$/, '');
}

/** Throws UsageError for a file that is no such document. @param values of parameters, in place of their examples */
export function openApiRequests(file: string, document: unknown, values: Fields): Imported {
  const root = fieldsOf(document);
  if ((root['openapi'] ?? root['swagger']) === undefined)
    throw new UsageError(`'${file}' is no OpenAPI document, since it has no field 'openapi' or 'swagger'; name the document itself`);
  const examples = new Examples(document);
  const requests: (readonly [string, RaceRequest])[] = [];
  const unusable: string[] = [];
  const tried = (name: string, work: () => void): void => {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Unusable)) throw error;
      unusable.push(`${file}: ${name}: ${error.message}`);
    }
  };
  for (const [path, given] of Object.entries(fieldsOf(root['paths'])).filter(([name]) => name.startsWith('/'))) {
    tried(path, () => {
      const item = examples.resolved(given);
      for (const method of Object.keys(item).filter((key) => METHODS.includes(key))) {
        const operation = fieldsOf(item[method]);
        const name = stringOf(operation['operationId']) || `${method.toUpperCase()} ${path}`;
        tried(name, () => {
          const found = requestsOf(examples, method.toUpperCase(), basePathOf(root) + path, operation, item['parameters'], values);
          requests.push(...found.map(([ending, request]) => [name + ending, request] as const));
        });
      }
    });
  }
  return { requests, unusable };
}
