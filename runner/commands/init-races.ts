/** `init --races`: a first description of a service, from what its project shows: packages, migrations, an OpenAPI document and routes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, extname, join, relative, resolve } from 'node:path';
import { UsageError } from '../../src/core/usage-error.js';
import { servicePackages } from './service-packages.js';

const POSTGRES_CLIENTS = ['pg', 'postgres', 'pg-promise', 'slonik', '@prisma/adapter-pg'];
const REDIS_CLIENTS = ['redis', 'ioredis', 'bullmq', 'bull'];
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
}

/** As a literal in single quotes. */
const quoted = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
const near = (path: string): string => quoted(`./${path.replaceAll('\\', '/')}`);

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

/** Throws UsageError if the entry module does not exist. */
export function firstRaces(project: string, entry: string): FirstRaces {
  const real = [resolve(entry), resolve(project, entry)].find((path) => extname(path) !== '' && existsSync(path));
  if (real === undefined) throw new UsageError(`--races: there is no file '${entry}'; name the module that starts your service`);
  const packages = servicePackages(project, real);
  const hasPostgres = POSTGRES_CLIENTS.some((name) => packages.has(name));
  const hasRedis = REDIS_CLIENTS.some((name) => packages.has(name));
  const [schema, openapi] = [SCHEMAS, DOCUMENTS].map((paths) => paths.find((path) => existsSync(join(project, path))));
  const hasSql =
    schema !== undefined &&
    (schema.endsWith('.sql') || readdirSync(join(project, schema), { recursive: true }).some((name) => String(name).endsWith('.sql')));
  const servers = [
    ...(hasPostgres
      ? [
          {
            maker: 'postgres',
            host: `db: postgres(${hasSql ? `{ schema: { files: ${near(schema)} } }` : ''})`,
            port: "5432: 'db'",
            env: "DATABASE_URL: 'postgres://postgres@db/postgres'",
          },
        ]
      : []),
    ...(hasRedis ? [{ maker: 'redis', host: 'redis: redis()', port: "6379: 'redis'", env: "REDIS_URL: 'redis://redis'" }] : []),
  ];
  const all = (part: 'host' | 'port' | 'env'): string => `{ ${servers.map((one) => one[part]).join(', ')} }`;
  const lines = [
    `import { ${['defineRaces', ...servers.map(({ maker }) => maker)].join(', ')} } from 'kelpie-dst';`,
    '',
    'export default defineRaces({',
    `  app: ${near(relative(project, real))},`,
    '  strict: true,',
    ...(hasPostgres && !hasSql
      ? ["  // Unless the service creates its tables: postgres({ schema: { files: './migrations' } }), or { program: './migrate.js' }."]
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
    needsPglite: hasPostgres,
  };
}
