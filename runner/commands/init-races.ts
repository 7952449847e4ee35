/** `init --races`: a first description of a service, from what its project shows: packages, migrations, an OpenAPI document and routes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, extname, join, relative, resolve, sep } from 'node:path';
import { UsageError } from '../../src/core/usage-error.js';
import { MONGOD, MYSQLD, type ServerBinary } from '../../src/servers/lockstep/programs.js';
import { servicePackages } from './service-packages.js';

interface Server {
  readonly maker: string;
  readonly clients: readonly string[];
  readonly port: number;
  /** Whether a schema in SQL is for it. */
  readonly hasSql: boolean;
  readonly binary?: ServerBinary;
  urlOf(host: string): string;
}

const DATABASES: readonly Server[] = [
  {
    maker: 'postgres',
    clients: ['pg', 'postgres', 'pg-promise', 'slonik', '@prisma/adapter-pg'],
    port: 5_432,
    hasSql: true,
    urlOf: (host) => `postgres://postgres@${host}/postgres`,
  },
  {
    maker: 'mysql',
    clients: ['mysql2', 'mysql', 'mariadb'],
    port: 3_306,
    hasSql: true,
    binary: MYSQLD,
    urlOf: (host) => `mysql://root@${host}/app`,
  },
  {
    maker: 'mongodb',
    clients: ['mongodb', 'mongoose'],
    port: 27_017,
    hasSql: false,
    binary: MONGOD,
    urlOf: (host) => `mongodb://${host}/app`,
  },
];
const REDIS: Server = {
  maker: 'redis',
  clients: ['redis', 'ioredis', 'bullmq', 'bull'],
  port: 6_379,
  hasSql: false,
  urlOf: (host) => `redis://${host}`,
};

const SCHEMAS = ['schema.sql', 'db/schema.sql', 'prisma/migrations', 'drizzle', 'migrations', 'db/migrations'];
const DOCUMENTS = ['.', 'docs', 'api'].flatMap((directory) =>
  ['openapi', 'swagger'].flatMap((name) => ['yaml', 'yml', 'json'].map((ending) => join(directory, `${name}.${ending}`))),
);
const ROUTE = /\.(get|post|put|patch|delete)\(\s*['"`](\/[\w\-/:.]*)['"`]/g;

export interface FirstRaces {
  /** Of the description, in the project. */
  readonly path: string;
  readonly text: string;
  readonly needsPglite: boolean;
  /** The programs of its real servers. */
  readonly binaries: readonly ServerBinary[];
}

/** As a literal in single quotes. */
const quoted = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
const near = (path: string): string => quoted(`./${path.replaceAll(sep, '/')}`);

function requestLines(source: string): readonly string[] {
  const routes = new Map(
    [...source.matchAll(ROUTE)].map(
      ([, method = '', path = '']) => [`${method.toUpperCase()} ${path}`, [method.toUpperCase(), path]] as const,
    ),
  );
  if (routes.size === 0) return ["    // order: ['POST', '/orders', { sku: 'mug' }],", "    // stock: ['GET', '/products/mug'],"];
  return [...routes].map(
    ([name, [method, path]]) =>
      `    ${quoted(name)}: ['${method}', ${quoted(path.replace(/:\w+/g, '1'))}${/^(?:GET|DELETE)$/.test(method) ? '' : ', {}'}],`,
  );
}

/** The first database is the host `db`, and any other server has the name of its function. */
function partsOf(server: Server, isFirst: boolean, options: string): Readonly<Record<'host' | 'port' | 'env', string>> {
  const isMain = isFirst && server !== REDIS;
  const host = isMain ? 'db' : server.maker;
  return {
    host: `${host}: ${server.maker}(${options})`,
    port: `${server.port}: '${host}'`,
    env: `${isMain ? 'DATABASE' : server.maker.toUpperCase()}_URL: '${server.urlOf(host)}'`,
  };
}

const serversOf = (packages: ReadonlySet<string>): readonly Server[] =>
  [...DATABASES, REDIS].filter(({ clients }) => clients.some((name) => packages.has(name)));

/** The programs of the real servers whose clients are among the packages. */
export const serverBinaries = (packages: ReadonlySet<string>): readonly ServerBinary[] =>
  serversOf(packages).flatMap(({ binary }) => binary ?? []);

/** Throws UsageError if the entry module does not exist. */
export function firstRaces(project: string, entry: string): FirstRaces {
  const real = [resolve(entry), resolve(project, entry)].find((path) => extname(path) !== '' && existsSync(path));
  if (real === undefined) throw new UsageError(`--races: there is no file '${entry}'; name the module that starts your service`);
  const packages = servicePackages(project, real);
  const [schema, openapi] = [SCHEMAS, DOCUMENTS].map((paths) => paths.find((path) => existsSync(join(project, path))));
  const hasSql =
    schema !== undefined &&
    (schema.endsWith('.sql') || readdirSync(join(project, schema), { recursive: true }).some((name) => String(name).endsWith('.sql')));
  const servers = serversOf(packages);
  const withSchema = servers.find((server) => server.hasSql);
  const parts = servers.map((server, at) =>
    partsOf(server, at === 0, server === withSchema && hasSql ? `{ schema: { files: ${near(schema)} } }` : ''),
  );
  const all = (part: 'host' | 'port' | 'env'): string => `{ ${parts.map((one) => one[part]).join(', ')} }`;
  const lines = [
    `import { ${['defineRaces', ...servers.map(({ maker }) => maker)].join(', ')} } from 'kelpie-dst';`,
    '',
    'export default defineRaces({',
    `  app: ${near(relative(project, real))},`,
    '  strict: true,',
    ...(withSchema !== undefined && !hasSql
      ? [
          `  // Unless the service creates its tables: ${withSchema.maker}({ schema: { files: './migrations' } }), or { program: './migrate.js' }.`,
        ]
      : []),
    ...(servers.length === 0
      ? []
      : [
          `  hosts: ${all('host')},`,
          '  // The service finds these hosts by its environment, or on localhost.',
          `  env: ${all('env')},`,
          `  ports: ${all('port')},`,
        ]),
    '  // Requests that make the data which the others need. A function can pass ids and tokens on.',
    '  setUp: [],',
    ...(openapi === undefined
      ? [
          '  // Give each a body with which it succeeds alone. The responses to GET requests count as state.',
          '  requests: {',
          ...requestLines(readFileSync(real, 'utf8')),
          '  },',
        ]
      : [`  openapi: ${near(openapi)},`]),
    '});',
    '',
  ];
  return {
    path: `${basename(real, extname(real))}.races.${real.endsWith('ts') ? 'ts' : 'js'}`,
    text: lines.join('\n'),
    needsPglite: servers.some(({ maker }) => maker === 'postgres'),
    binaries: serverBinaries(packages),
  };
}
