/** The requests that the examples of an OpenAPI 3 or Swagger 2 document describe. */
import { UsageError } from '../../core/usage-error.js';
import { type Fields, fieldsOf, type Imported, listOf, stringOf, Unusable } from './document.js';
import type { Reading } from './examples.js';
import { type Argument, argumentsIn, argumentsOf, headersOf, targetOf } from './parameters.js';
import { References } from './references.js';
import { bodiesOf } from './request-bodies.js';
import { styleOfSwagger, textOf } from './styles.js';

const METHODS = ['get', 'put', 'post', 'delete', 'patch'];
/** In lower case. The last two are from OpenAPI 3.2. */
const OTHER_METHODS = ['head', 'options', 'trace', 'query', 'additionaloperations'];

interface Operation {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  /** The Operation Object, its Path Item Object, and the document. */
  readonly own: Fields;
  readonly item: Fields;
  readonly root: Fields;
}

function basePathOf({ own, item, root }: Operation): string {
  const [server] = [own, item, root].flatMap(({ servers }) => listOf(servers));
  const { url, variables } = fieldsOf(server);
  const address = stringOf(url).replace(/\{([^}]+)\}/g, (_all, name: string) =>
    textOf(fieldsOf(fieldsOf(variables)[name])['default'] ?? name),
  );
  const path = address.replace(/^(?:\w+:)?\/\/[^/]*|^[\w.-]+:\d+/, '').replace(/^(?!\/|$)\.?\/?/, '/');
  return (stringOf(root['basePath']) || path).replace(/\/$/, '');
}

/** One of the operation replaces that of its path with the same name and location. */
function parametersOf({ references }: Reading, { own, item, root }: Operation): readonly Fields[] {
  const all = [...listOf(item['parameters']), ...listOf(own['parameters'])].map((one) => references.resolved(one));
  const distinct = [...new Map(all.map((one) => [`${stringOf(one['in'])} ${stringOf(one['name'])}`, one])).values()];
  return root['swagger'] === undefined ? distinct : distinct.map((one) => ({ ...one, ...styleOfSwagger(one) }));
}

/** Swagger 2 has the body among the parameters. Returns it as a Request Body Object, if there is one. */
function swaggerBodyOf({ own, root }: Operation, body: Fields | undefined, form: readonly Argument[]): Fields | undefined {
  const consumed = listOf(own['consumes'] ?? root['consumes']).map(stringOf);
  if (form.length > 0) {
    const isMultipart = consumed.includes('multipart/form-data') && !consumed.some((type) => type.includes('urlencoded'));
    const example = Object.fromEntries(form.map(({ name, value }) => [name, value]));
    const encoding = Object.fromEntries(form.map(({ name, parameter }) => [name, parameter]));
    return { content: { [isMultipart ? 'multipart/form-data' : 'application/x-www-form-urlencoded']: { example, encoding } } };
  }
  if (body === undefined) return undefined;
  const types = consumed.length === 0 || consumed.includes('application/json') ? ['application/json'] : consumed;
  return { required: body['required'], content: Object.fromEntries(types.map((type) => [type, body])) };
}

/** Throws Unusable. */
function requestsOf(reading: Reading, operation: Operation, values: Fields): Imported['requests'] {
  const { name, method, path, own } = operation;
  if (!METHODS.includes(method)) throw new Unusable("its method is not imported; write it in 'requests' if it changes data");
  const parameters = parametersOf(reading, operation);
  const bodyParameter = parameters.find((one) => one['in'] === 'body');
  const others = parameters.filter((one) => one !== bodyParameter);
  const all = argumentsOf(reading, others, values);
  const target = targetOf(basePathOf(operation) + path, all, values);
  const headers = headersOf(all);

  const swaggerBody = swaggerBodyOf(operation, bodyParameter, argumentsIn('formData', all));
  const bodies = bodiesOf(reading, swaggerBody ?? reading.references.resolved(own['requestBody']));
  return bodies.map(({ name: example, body, type }) => [
    bodies.length > 1 ? `${name} (${example})` : name,
    [method.toUpperCase(), target, body, type === undefined ? headers : { ...headers, 'content-type': type }],
  ]);
}

/**
 * Throws UsageError for a file that is no such document.
 * @param values of parameters, in place of their examples
 * @param location the path from which references to other files start
 */
export function openApiRequests(file: string, document: unknown, values: Fields, location = file): Imported {
  const root = fieldsOf(document);
  if ((root['openapi'] ?? root['swagger']) === undefined)
    throw new UsageError(`'${file}' is no OpenAPI document, since it has no field 'openapi' or 'swagger'; name the document itself`);
  const references = new References(location, document);
  const unusable: string[] = [];

  function tried<T>(name: string, read: (reading: Reading) => readonly T[]): readonly T[] {
    const leaveOut = (reason: string): void => void unusable.push(`${file}: ${name}: ${reason}`);
    try {
      return read({ references, leaveOut });
    } catch (error) {
      if (!(error instanceof Unusable)) throw error;
      leaveOut(error.message);
      return [];
    }
  }

  function requestsAt(path: string, item: Fields): Imported['requests'] {
    if (!path.startsWith('/')) throw new Unusable('a path must begin with /');
    const methods = Object.keys(item).filter((key) => [...METHODS, ...OTHER_METHODS].includes(key.toLowerCase()));
    return methods.flatMap((method) => {
      const route = `${method.toUpperCase()} ${path}`;
      const [own] = tried(route, () => [references.resolved(item[method])]);
      if (own === undefined) return [];
      const name = stringOf(own['operationId']) || route;
      return tried(name, (reading) => requestsOf(reading, { name, method: method.toLowerCase(), path, own, item, root }, values));
    });
  }

  const paths = tried('paths', () => Object.entries(references.resolved(root['paths']))).filter(([path]) => !path.startsWith('x-'));
  const requests = paths.flatMap(([path, item]) => tried(path, () => requestsAt(path, references.resolved(item))));
  const webhooks = Object.keys(fieldsOf(root['webhooks']));
  if (webhooks.length > 0) unusable.push(`${file}: its webhooks, which have no path: ${webhooks.join(', ')}`);
  return { requests, unusable };
}
