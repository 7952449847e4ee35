/** What a real server needs to repeat a trial: the data at its beginning, and its requests as bytes. */
import { bson, unpack } from '../servers/mongodb/bson.js';
import { MONGODB } from '../servers/mongodb/protocol.js';
import type { Image } from '../servers/mongodb/relay/contract.js';
import { MAIN_DATABASE } from '../servers/postgres/accounts.js';
import type { PostgresMethods } from '../servers/postgres/server.js';
import { encoded } from './bodies.js';
import type { RaceHeaders, RaceRequest } from './definition.js';
import { requestNamed } from './derived-requests.js';
import { plainHeaders } from './service/client.js';
import type { Service } from './service/service.js';
import { type Columns, COLUMNS_QUERY, insertsQuery, SEQUENCES_QUERY } from './stores/postgres/inserts.js';
import { queryIn } from './stores/postgres/layout.js';
import { POSTGRES } from './stores/postgres/protocol.js';
import type { Trial } from './trial.js';

export interface ExportedRequest {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly headers: RaceHeaders;
  readonly body?: string;
  /** In place of `body`, for one that is no UTF-8. */
  readonly base64?: string;
}

export interface ExportedData {
  readonly product: typeof POSTGRES | typeof MONGODB;
  /** Lines of SQL that replace all rows, or of Extended JSON with the documents by collection. */
  readonly rows: readonly string[];
}

export interface ExportedTrial {
  readonly date: string;
  readonly requests: readonly ExportedRequest[];
  /** Of each host with PostgreSQL or MongoDB. */
  readonly databases: readonly ExportedData[];
}

function ofPostgres(server: PostgresMethods): ExportedData {
  const valueOf = (sql: string): string => queryIn(server, MAIN_DATABASE)<{ value: string }>(sql)[0]?.value ?? '';
  const tables = JSON.parse(valueOf(COLUMNS_QUERY)) as readonly Columns[];
  const deletes = tables.map(({ table }) => `delete from only ${table};\n`).join('');
  return { product: POSTGRES, rows: (deletes + valueOf(insertsQuery(tables)) + valueOf(SEQUENCES_QUERY)).trimEnd().split('\n') };
}

function ofMongodb(image: Image): ExportedData {
  const collections = Object.fromEntries(image.map(({ name, documents }) => [name, unpack(documents)]));
  return { product: MONGODB, rows: [bson().EJSON.stringify(collections, { relaxed: false })] };
}

async function requestOf(service: Service, name: string): Promise<ExportedRequest> {
  const [method, path, given, headers] = requestNamed(name, (described) => service.attemptOf(described)) as RaceRequest;
  const [content, type] = await encoded(given);
  const bytes = Buffer.from(content ?? '');
  const body = Buffer.from(bytes.toString()).equals(bytes) ? { body: bytes.toString() } : { base64: bytes.toString('base64') };
  return {
    name,
    method: method.toUpperCase(),
    path: service.hosts.urlOf(0).pathname.replace(/\/$/, '') + path,
    headers: { ...(type !== undefined && { 'content-type': type }), ...plainHeaders(headers) },
    ...(content !== undefined && body),
  };
}

/** Call it at the moment at which the trial begins. */
export async function exportTrial(service: Service, { sent }: Trial): Promise<ExportedTrial> {
  const databases = [...service.hosts.stores].flatMap(([name, store]) => {
    const host = service.definition.hosts?.[name];
    const { product } = (typeof host === 'object' ? host.program : host) as { readonly product?: string };
    if (product === POSTGRES) return [ofPostgres(service.hosts.others[name] as unknown as PostgresMethods)];
    return product === MONGODB ? [ofMongodb(store.save() as Image)] : [];
  });
  return { date: new Date().toISOString(), databases, requests: await Promise.all(sent.map(({ name }) => requestOf(service, name))) };
}
