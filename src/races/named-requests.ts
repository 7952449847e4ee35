/** The requests of a definition after its setup: its own, and those of an OpenAPI document or a HAR file. */
import { resolve } from 'node:path';
import { graphQlOperationOf } from '../core/operations/graphql.js';
import { UsageError } from '../core/usage-error.js';
import { isObject } from '../core/values.js';
import { loading } from '../sim/guard/gate.js';
import { isReadMethod } from '../wire/http.js';
import { fieldsOf } from './bodies.js';
import { checkRequest, type RaceHeaders, type RaceRequest, type RacesDefinition } from './definition.js';
import { type Fields, type Imported, readDocument } from './imported/document.js';
import { exactJson } from './imported/exact-numbers.js';
import type { Needs } from './imported/handed-values.js';
import { harRequests } from './imported/har.js';
import { openApiRequests } from './imported/openapi.js';
import type { RequestFacts } from './observation.js';
import { plainHeaders } from './service/client.js';
import { routeOf } from './sources.js';

/** About one packet. */
const SHORT_BODY_LENGTH = 1_400;
const IDEMPOTENCY_KEY = /^(?:x-)?idempotency-key$/i;
/** The fields, query parameters and headers by which OAuth, JSON-RPC, SOAP, forms and webhooks select a handler. */
const OPERATION_FIELD =
  /^_?(?:grant(?:_?type)?|action|op|operation(?:_?name)?|method|command|cmd|intent|event(?:_?(?:type|name))?|type|kind|topic)$/i;
const OPERATION_HEADER = /-(?:event|topic|target)$|^soapaction$/;

export interface NamedRequests {
  readonly requests: ReadonlyMap<string, RaceRequest>;
  readonly facts: readonly RequestFacts[];
  readonly unusable: readonly string[];
  readonly needs: ReadonlyMap<string, Needs<string>>;
}

/** Most runs of a thread import the same. */
let lastImports: { readonly key: string; readonly imports: readonly Imported[] } | undefined;

function importsOf({ openapi, har }: RacesDefinition, parameters: Fields, directory: string, url: URL): readonly Imported[] {
  const key = exactJson([openapi, har, parameters, directory, url.href]);
  if (lastImports?.key === key) return lastImports.imports;
  const imports: Imported[] = [];
  if (openapi !== undefined) {
    const path = resolve(directory, openapi);
    imports.push(loading(() => openApiRequests(openapi, readDocument(path), parameters, path)));
  }
  if (har !== undefined) imports.push(loading(() => harRequests(har, readDocument(resolve(directory, har)), url)));
  lastImports = { key, imports };
  return imports;
}

function sizeOf(body: unknown): RequestFacts['body'] {
  if (body === undefined || body === null || body === '') return 'none';
  const isJson = ['[object Object]', '[object Array]', '[object URLSearchParams]'].includes(Object.prototype.toString.call(body));
  return (isJson || typeof body !== 'object') && exactJson(body).length <= SHORT_BODY_LENGTH ? 'short' : 'upload';
}

export function operationOf([, path, body, headers = {}]: RaceRequest): string {
  const fields = [...new URLSearchParams(path.split('?')[1]), ...fieldsOf(body, headers['content-type'])];
  const selecting = [
    ...fields.filter(([name]) => OPERATION_FIELD.test(name)),
    ...Object.entries(headers).filter(([name]) => OPERATION_HEADER.test(name)),
  ];
  return selecting
    .flatMap(([name, value]) => (typeof value === 'string' ? [`${name}=${value}`] : []))
    .sort()
    .join('&');
}

/** Throws UsageError. */
export function requestsOf(definition: RacesDefinition, setup: unknown, directory: string, url: URL): NamedRequests {
  const valueOf = <T extends object>(option: string, given: T | ((setup: unknown) => T) | undefined): Partial<T> => {
    const value: unknown = typeof given === 'function' ? given(setup) : (given ?? {});
    if (!isObject(value) || value instanceof Promise) throw new UsageError(`'${option}' must return an object, as in (setup) => ({ ... })`);
    return value;
  };
  const common = plainHeaders(valueOf('headers', definition.headers) as RaceHeaders);
  const parameters = definition.openapi === undefined ? {} : valueOf('parameters', definition.parameters);
  const imported = importsOf(definition, parameters, directory, url);
  const requests = new Map<string, RaceRequest>();
  const facts: RequestFacts[] = [];
  const add = (name: string, [method, path, body, headers]: RaceRequest, isImported: boolean): void => {
    const all = isImported ? { ...plainHeaders(headers), ...common } : { ...common, ...plainHeaders(headers) };
    requests.set(name, [method, path, body, all]);
    const route = routeOf(method, path);
    // GraphQL and RPC have one path for everything.
    const field = isObject(body) && 'query' in body ? /\{\s*(\w+)/.exec(String(body.query))?.[1] : undefined;
    const hasIdempotencyKey = Object.keys(all).some((header) => IDEMPOTENCY_KEY.test(header));
    facts.push({
      name,
      method: method.toUpperCase(),
      path,
      route: field === undefined ? route : `${route} ${field}`,
      operation: operationOf([method, path, body, all]),
      isQuery: isReadMethod(method) || graphQlOperationOf(body)?.isRead === true,
      body: sizeOf(body),
      content: typeof body === 'string' ? body : exactJson([body instanceof Uint8Array ? null : body, all]),
      hasIdempotencyKey,
      isRetried: definition.retried?.includes(name) === true,
      isImported,
    });
  };
  for (const [name, request] of Object.entries(valueOf('requests', definition.requests)))
    add(name, checkRequest(`the request '${name}'`, request), false);
  const own = new Set(requests.keys());
  // The path of the URL comes before every request, and an imported path has it already.
  const base = url.pathname.replace(/\/$/, '');
  const lastNumbers = new Map<string, number>();
  const needed = new Map<string, Needs<string>>();
  for (const { requests: some, needs = [] } of imported) {
    const names = some.map(([given, [method, path, ...rest]]) => {
      if (own.has(given)) return given;
      let name = given;
      let nth = lastNumbers.get(given) ?? 1;
      while (requests.has(name)) name = `${given} (${++nth})`;
      lastNumbers.set(given, nth);
      add(name, [method, path.startsWith(`${base}/`) ? path.slice(base.length) : path, ...rest], true);
      return name;
    });
    const nameOf = (id: number): string => names[id] ?? '';
    for (const [id, { links, earlier }] of needs) {
      const named = { links: links.map((link) => ({ ...link, from: nameOf(link.from) })), earlier: earlier.map((ids) => ids.map(nameOf)) };
      if (!own.has(nameOf(id))) needed.set(nameOf(id), named);
    }
  }
  return {
    requests,
    facts: facts.map((one) => (needed.has(one.name) ? { ...one, earlier: needed.get(one.name)?.earlier } : one)),
    unusable: imported.flatMap(({ unusable }) => unusable),
    needs: needed,
  };
}
