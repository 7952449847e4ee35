/**
 * Calls of the functions that an entry module exports. They are HTTP requests over the simulated network, so a kill, a pause or a partition does to
 * them what it does to any request.
 */
import type http from 'node:http';
import type { RunningProcess } from '../core/environment.js';
import { UsageError } from '../core/usage-error.js';
import { isObject, messageWithCause } from '../core/values.js';
import { isAssertion } from '../simulation-api/error-rule.js';
import { isOperationFailed, OperationFailed } from '../simulation-api/sim.js';

/** Above the usual ports of servers, and below those that the system assigns. */
const PORT_MIN = 20_000;
const PORTS = 4_999;

/** By the name of the host, since several may share a machine. */
const portOf = (host: string): number => PORT_MIN + Buffer.from(host).reduce((hash, byte) => (hash * 131 + byte) % PORTS, 0);

/** The errors that mean something to a workload keep their kind. */
const ERRORS = {
  failed: (message: string) => new OperationFailed(message),
  usage: (message: string) => new UsageError(message),
  reference: (message: string) => new ReferenceError(message),
  assertion: (message: string) => Object.assign(new Error(message), { name: 'AssertionError' }),
  other: (message: string) => new Error(message),
} as const;

type Reply = { readonly result?: unknown } | { readonly error: keyof typeof ERRORS; readonly message: string };

function kindOf(error: unknown): keyof typeof ERRORS {
  if (isOperationFailed(error)) return 'failed';
  if (error instanceof UsageError) return 'usage';
  if (error instanceof ReferenceError) return 'reference';
  return isAssertion(error) ? 'assertion' : 'other';
}

/** Plain JSON would make every `Set` and `Map` equal, and `NaN` look like an absent value. */
function tagged(_key: string, value: unknown): unknown {
  if (value instanceof Set) return { $set: [...value] };
  if (value instanceof Map) return { $map: [...value] };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  const isIterable = isObject(value) && !Array.isArray(value) && Symbol.iterator in value;
  return isIterable ? [...(value as Iterable<unknown>)] : value;
}

function untagged(_key: string, value: unknown): unknown {
  if (!isObject(value)) return value;
  if ('$set' in value) return new Set(value.$set as unknown[]);
  if ('$map' in value) return new Map(value.$map as [unknown, unknown][]);
  return '$number' in value ? Number(value.$number) : value;
}

function encoded(reply: Reply): string {
  try {
    return JSON.stringify(reply, tagged);
  } catch {
    // An update often returns an object of its library, with cycles. It has succeeded all the same.
    return '{}';
  }
}

type Exported = (...args: unknown[]) => unknown;

/** Its own fields, and the methods of its classes. */
function namesOf(holder: object): readonly string[] {
  const names = Object.keys(holder);
  let prototype = Reflect.getPrototypeOf(holder);
  // The last one is that of all objects.
  for (; prototype !== null && Reflect.getPrototypeOf(prototype) !== null; prototype = Reflect.getPrototypeOf(prototype)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype)))
      if (name !== 'constructor' && typeof value === 'function') names.push(name);
  }
  return names;
}

/** Those of the default export count too, which is `module.exports` in CommonJS. */
function functionsOf(namespace: object): ReadonlyMap<string, Exported> {
  const holders = [Reflect.get(namespace, 'default') as unknown, namespace].filter(isObject);
  return new Map(
    holders.flatMap((holder) =>
      namesOf(holder).flatMap((name) => {
        const value: unknown = Reflect.get(holder, name);
        return typeof value === 'function' ? [[name, (value as Exported).bind(holder)] as const] : [];
      }),
    ),
  );
}

async function replyTo(host: string, namespace: object, name: string, body: string): Promise<Reply> {
  const functions = functionsOf(namespace);
  const names = [...functions.keys()];
  if (name === '') return { result: names };
  const exported = functions.get(name);
  if (exported === undefined)
    return {
      error: 'usage',
      message: `the module of host '${host}' must export a function '${name}'; it exports ${names.join(', ') || 'none'}`,
    };
  try {
    return { result: await exported(...(JSON.parse(body, untagged) as unknown[])) };
  } catch (error) {
    return { error: kindOf(error), message: messageWithCause(error) };
  }
}

/** Call it in the process, with its own module `http`. The server keeps the process running until it is asked to stop. */
export function serveExports({ platform }: RunningProcess, { createServer }: typeof http, namespace: object): void {
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    let body = '';
    const respond = async (): Promise<void> => {
      const reply = await replyTo(platform.node, namespace, decodeURIComponent(request.url?.slice(1) ?? ''), body);
      if ('error' in reply) response.statusCode = reply.error === 'failed' ? 409 : 500;
      response.end(encoded(reply));
    };
    request.setEncoding('utf8');
    request.on('data', (part: string) => (body += part)).on('end', () => void respond());
  });
  server.listen(portOf(platform.node));
  platform.lifecycle.onStop(async () => void server.close());
}

/**
 * Calls a function that the module of a host with the option `callable` exports. Arguments and the result travel as JSON, with sets and maps.
 * Rejects with the message of the function's error, as an `OperationFailed` if it was one, or if the host cannot be reached.
 * @example
 * const add = (value: number, client: { node: string }) => callExport(client, 'addJob', { value });
 */
export async function callExport<Result = unknown>(
  to: { readonly node: string; readonly signal?: AbortSignal },
  name: string,
  ...args: readonly unknown[]
): Promise<Result> {
  if (typeof to?.node !== 'string' || typeof name !== 'string')
    throw new UsageError("callExport needs a client and the name of a function, as in callExport({ node: 'a' }, 'add', 1)");
  const url = `http://${to.node}:${portOf(to.node)}/${encodeURIComponent(name)}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(args, tagged), signal: to.signal ?? null }).catch(
    (error: unknown) => {
      if (Reflect.get(Object((error as Error | undefined)?.cause), 'code') !== 'ECONNREFUSED') throw error;
      throw new Error(`${to.node} takes no calls: it is down, its top-level code has not finished, or it lacks the option 'callable'`);
    },
  );
  const reply = JSON.parse(await response.text(), untagged) as Reply;
  if ('error' in reply) throw ERRORS[reply.error](reply.message);
  return reply.result as Result;
}
