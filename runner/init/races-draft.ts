/** `init --races`: a first description of a service, from what its project shows: scripts, packages, variables, migrations, an OpenAPI document and routes. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, extname, join, relative, resolve } from 'node:path';
import { UsageError } from '../../src/core/usage-error.js';
import type { ServerBinary } from '../../src/servers/lockstep/programs.js';
import { awsOptionsOf } from './draft-aws.js';
import { draftedVariables, hostOf, type Server, serverBinaries, serversOf } from './draft-servers.js';
import { near, quoted } from './literals.js';
import { migrationProgram, type ScriptProgram, startPrograms } from './project-scripts.js';
import { sourcesOfProgram } from './project-sources.js';
import { type Route, routesOf } from './read-routes.js';
import { variablesReadBy } from './read-variables.js';
import { servicePackages } from './service-packages.js';

const SCHEMAS = ['schema.sql', 'db/schema.sql', 'prisma/migrations', 'drizzle', 'migrations', 'db/migrations'];
const DOCUMENTS = ['.', 'docs', 'api'].flatMap((directory) =>
  ['openapi', 'swagger'].flatMap((name) => ['yaml', 'yml', 'json'].map((ending) => join(directory, `${name}.${ending}`))),
);
const NAMED_MAX = 15;

export interface FirstRaces {
  /** Of the description, in the project. */
  readonly path: string;
  readonly text: string;
  readonly servers: readonly Server[];
  /** The programs of its real servers. */
  readonly binaries: readonly ServerBinary[];
}

function requestLines(routes: readonly Route[]): readonly string[] {
  if (routes.length === 0) return ["    // order: ['POST', '/orders', { sku: 'mug' }],", "    // stock: ['GET', '/products/mug'],"];
  return routes.map(
    ([method, path]) =>
      `    ${quoted(`${method} ${path}`)}: ['${method}', ${quoted(path.replace(/:\w+/g, '1'))}${/^(?:GET|DELETE)$/.test(method) ? '' : ', {}'}],`,
  );
}

const listOf = (items: readonly string[]): string => `[${items.map(quoted).join(', ')}]`;

function objectOf(values: Readonly<Record<string, string>>): string {
  const fields = Object.entries(values).map(([name, value]) => `${/^\d/.test(name) ? quoted(name) : name}: ${quoted(value)}`);
  return `{ ${fields.join(', ')} }`;
}

/** Throws UsageError if there is none. @param entry empty for the program of the script `start` */
export function appOf(project: string, entry: string): ScriptProgram {
  const started = startPrograms(project);
  if (entry === '') {
    if (started[0] !== undefined) return started[0];
    throw new UsageError(
      `--races: the script 'start' of package.json names no module that exists; install the packages, or name the module that starts your service, as in --races ./server.js`,
    );
  }
  const path = [resolve(entry), resolve(project, entry)].find((one) => existsSync(one) && statSync(one).isFile());
  if (path === undefined) throw new UsageError(`--races: there is no file '${entry}'; name the module that starts your service`);
  return started.find((one) => realpathSync(one.path) === realpathSync(path)) ?? { path, args: [], env: {} };
}

export const descriptionName = ({ path }: ScriptProgram): string =>
  `${basename(path, extname(path))}.races.${path.endsWith('ts') ? 'ts' : 'js'}`;

export function sqlFilesIn(project: string): string | undefined {
  const hasSql = (path: string): boolean =>
    path.endsWith('.sql') || readdirSync(join(project, path), { recursive: true }).some((name) => String(name).endsWith('.sql'));
  const schema = SCHEMAS.find((path) => existsSync(join(project, path)));
  return schema !== undefined && hasSql(schema) ? schema : undefined;
}

/** The value of the option `schema` of the main database. */
export function schemaOf(project: string, server: Server): string | undefined {
  const migration = migrationProgram(project);
  if (migration === undefined) {
    const files = server.hasSql ? sqlFilesIn(project) : undefined;
    return files === undefined ? undefined : `{ files: ${near(files)} }`;
  }
  const drafted = draftedVariables(variablesReadBy(migration.path, project), [server]).env;
  // It gets this one from its server.
  const { DATABASE_URL: _given, ...env } = { ...migration.env, ...drafted };
  const fields = [
    `program: ${near(relative(project, migration.path))}`,
    ...(migration.args.length === 0 ? [] : [`args: ${listOf(migration.args)}`]),
    ...(Object.keys(env).length === 0 ? [] : [`env: ${objectOf(env)}`]),
  ];
  return `{ ${fields.join(', ')} }`;
}

function awsFieldsOf(project: string, app: ScriptProgram, servers: readonly Server[]): readonly string[] {
  const code = Array.from(sourcesOfProgram(app.path, project).values(), ({ text }) => text).join('\n');
  return awsOptionsOf(draftedVariables(variablesReadBy(app.path, project), servers).env, code);
}

function hostLines(project: string, app: ScriptProgram, servers: readonly Server[]): readonly string[] {
  if (servers.length === 0) return [];
  const main = servers.find((server) => hostOf(server, servers) === 'db');
  const schema = main && schemaOf(project, main);
  const optionsOf = (server: Server): string => {
    if (server === main && schema !== undefined) return `{ schema: ${schema} }`;
    const fields = server.maker === 'aws' ? awsFieldsOf(project, app, servers) : [];
    return fields.length === 0 ? '' : `{ ${fields.join(', ')} }`;
  };
  const hosts = servers.map((server) => `${hostOf(server, servers)}: ${server.maker}(${optionsOf(server)})`);
  const ports = servers.map((server) => `${server.port}: '${hostOf(server, servers)}'`);
  const advice = `  // Unless the service creates its tables: ${main?.maker}({ schema: { files: './migrations' } }), or { program: './migrate.js' }.`;
  return [
    ...(main?.hasSql === true && schema === undefined ? [advice] : []),
    `  hosts: { ${hosts.join(', ')} },`,
    '  // The service finds these hosts on localhost, or by its environment.',
    `  ports: { ${ports.join(', ')} },`,
  ];
}

function envLines(project: string, app: ScriptProgram, servers: readonly Server[]): readonly string[] {
  const drafted = draftedVariables(variablesReadBy(app.path, project), servers);
  // An address in the script is that of a real server.
  const env = { ...app.env, ...drafted.env };
  const unknown = drafted.unknown.filter((name) => !(name in env));
  const more = unknown.length > NAMED_MAX ? ` and ${unknown.length - NAMED_MAX} more` : '';
  return [
    ...(unknown.length === 0 ? [] : [`  // It also reads ${unknown.slice(0, NAMED_MAX).join(', ')}${more}.`]),
    ...(Object.keys(env).length === 0 ? [] : [`  env: ${objectOf(env)},`]),
  ];
}

/** With which a drafted and a recorded description both begin. */
export function openingLines(project: string, app: ScriptProgram, servers: readonly Server[]): readonly string[] {
  return [
    `import { ${['defineRaces', ...servers.map(({ maker }) => maker)].join(', ')} } from 'kelpie-dst';`,
    '',
    'export default defineRaces({',
    `  app: ${near(relative(project, app.path))},`,
    ...(app.args.length === 0 ? [] : [`  args: ${listOf(app.args)},`]),
  ];
}

/** Throws UsageError if the entry module does not exist. @param entry empty for the program of the script `start` */
export function firstRaces(project: string, entry: string): FirstRaces {
  const app = appOf(project, entry);
  const packages = servicePackages(project, app.path);
  const servers = serversOf(packages);
  const openapi = DOCUMENTS.find((path) => existsSync(join(project, path)));
  const lines = [
    ...openingLines(project, app, servers),
    ...hostLines(project, app, servers),
    ...envLines(project, app, servers),
    '  // Requests that make the data which the others need. A function can pass ids and tokens on.',
    '  setUp: [],',
    ...(openapi === undefined
      ? [
          '  // Give each a body with which it succeeds alone. The responses to GET requests count as state.',
          '  requests: {',
          ...requestLines(routesOf(app.path, project)),
          '  },',
        ]
      : [`  openapi: ${near(openapi)},`]),
    '});',
    '',
  ];
  return {
    path: descriptionName(app),
    text: lines.join('\n'),
    servers,
    binaries: serverBinaries(packages),
  };
}
