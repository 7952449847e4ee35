/** The servers that `init` knows by their clients, and the values that lead a program to them. */
import { FAUXQS, INSTALL_FAUXQS } from '../../src/servers/aws/fauxqs.js';
import { MONGOD, MYSQLD, type ServerBinary } from '../../src/servers/lockstep/programs.js';
import { INSTALL, PACKAGE } from '../../src/servers/postgres/binary/builds.js';
import { AWS_CLIENTS, awsValueOf, awsWordsOf, PROVIDED } from './draft-aws.js';
import type { Variables } from './read-variables.js';

export interface Server {
  readonly maker: string;
  readonly clients: readonly string[];
  readonly port: number;
  /** Matches the names of its variables. */
  readonly words: RegExp;
  readonly user?: string;
  readonly database?: string;
  /** Whether a schema in SQL is for it. */
  readonly hasSql: boolean;
  readonly binary?: ServerBinary;
  /** The optional peer that it needs, and the command that installs it. */
  readonly peer?: { readonly name: string; readonly install: string };
  urlOf(host: string): string;
}

const DATABASES: readonly Server[] = [
  {
    maker: 'postgres',
    clients: ['pg', 'postgres', 'pg-promise', 'slonik', '@prisma/adapter-pg'],
    port: 5_432,
    words: /(?:^|_)(?:PG|POSTGRES)/,
    user: 'postgres',
    database: 'postgres',
    hasSql: true,
    peer: { name: PACKAGE, install: INSTALL },
    urlOf: (host) => `postgres://postgres@${host}/postgres`,
  },
  {
    maker: 'mysql',
    clients: ['mysql2', 'mysql', 'mariadb'],
    port: 3_306,
    words: /MYSQL|MARIADB/,
    user: 'root',
    database: 'app',
    hasSql: true,
    binary: MYSQLD,
    urlOf: (host) => `mysql://root@${host}/app`,
  },
  {
    maker: 'mongodb',
    clients: ['mongodb', 'mongoose'],
    port: 27_017,
    words: /MONGO/,
    database: 'app',
    hasSql: false,
    binary: MONGOD,
    urlOf: (host) => `mongodb://${host}/app`,
  },
];
const REDIS: Server = {
  maker: 'redis',
  clients: ['redis', 'ioredis', 'bullmq', 'bull'],
  port: 6_379,
  words: /REDIS|VALKEY|^(?:CACHE|QUEUE)_/,
  hasSql: false,
  urlOf: (host) => `redis://${host}`,
};

const SMTP: Server = {
  maker: 'smtp',
  clients: ['nodemailer', 'emailjs'],
  port: 587,
  words: /SMTP|^E?MAIL_(?:HOST|PORT|USER|PASS)/,
  user: 'unused',
  hasSql: false,
  urlOf: (host) => `smtp://${host}`,
};

const awsFor = (packages: ReadonlySet<string>): Server => ({
  maker: 'aws',
  clients: AWS_CLIENTS,
  port: 4_566,
  words: awsWordsOf(packages),
  hasSql: false,
  peer: { name: FAUXQS, install: INSTALL_FAUXQS },
  urlOf: (host) => `http://${host}`,
});

export const isDatabase = (server: Server): boolean => DATABASES.includes(server);

export const serverNamed = (maker: 'postgres' | 'mongodb' | 'redis' | 'smtp'): Server =>
  [...DATABASES, REDIS, SMTP].find((server) => server.maker === maker) as Server;

export const serversOf = (packages: ReadonlySet<string>): readonly Server[] =>
  [...DATABASES, awsFor(packages), REDIS, SMTP].filter(({ clients }) => clients.some((name) => packages.has(name)));

/** The programs of the real servers whose clients are among the packages. */
export const serverBinaries = (packages: ReadonlySet<string>): readonly ServerBinary[] =>
  serversOf(packages).flatMap(({ binary }) => binary ?? []);

const OF_MAIN_DATABASE = /(?:^|_)(?:DB|DATABASE|SQL)(?:_|$)|^CONNECTION_STRING$/;
const IS_URL = /(?:URL|URI|DSN|CONNECTION(?:_STRING)?)$/;
const OF_ANOTHER_SERVER = /TEST|SHADOW/;
const SECRET = /SECRET|SALT|PEPPER|(?:^|_)(?:KEYS?|TOKEN)$/;
/** As long as a key of AES-256, which libraries of sessions also ask for. */
const MADE_UP_SECRET = 'made-up-for-simulations-00000000';

/** The first database is the host `db`, and any other server has the name of its function. */
export const hostOf = (server: Server, all: readonly Server[]): string => (server === all[0] && isDatabase(server) ? 'db' : server.maker);

function valueOf(name: string, server: Server, host: string): string | undefined {
  if (server.maker === 'aws') return awsValueOf(name, host);
  if (IS_URL.test(name)) return server.urlOf(host);
  if (/HOST(?:NAME)?$/.test(name)) return host;
  if (name.endsWith('PORT')) return String(server.port);
  if (/USER(?:NAME)?$/.test(name)) return server.user;
  if (/PASS(?:WORD)?$/.test(name)) return server.user && 'unused';
  return /(?:NAME|DATABASE|DB)$/.test(name) ? server.database : undefined;
}

export interface DraftedVariables {
  readonly env: Readonly<Record<string, string>>;
  /** Those without a default for which no value is known. */
  readonly unknown: readonly string[];
}

/** A server for which the code reads no address gets the usual variable, since a package may read that. */
export function draftedVariables(read: Variables, servers: readonly Server[]): DraftedVariables {
  const hasAws = servers.some(({ maker }) => maker === 'aws');
  const names = [...read.keys()].filter((name) => !OF_ANOTHER_SERVER.test(name) && !(hasAws && PROVIDED.test(name))).sort();
  const main = servers.find((server) => hostOf(server, servers) === 'db');
  const serverOf = (name: string): Server | undefined =>
    servers.find(({ words }) => words.test(name)) ?? (OF_MAIN_DATABASE.test(name) ? main : undefined);
  const env: Record<string, string> = {};
  for (const server of servers) {
    const host = hostOf(server, servers);
    const own = names.filter((name) => serverOf(name) === server);
    const hasAddress = server.maker === 'aws' || own.some((name) => IS_URL.test(name) || name.includes('HOST'));
    for (const name of hasAddress ? own : [`${server === main ? 'DATABASE' : server.maker.toUpperCase()}_URL`, ...own]) {
      const value = valueOf(name, server, host);
      if (value !== undefined) env[name] = value;
    }
  }
  const required = names.filter((name) => read.get(name) === true && !(name in env));
  for (const name of required.filter((one) => SECRET.test(one))) env[name] = MADE_UP_SECRET;
  if (required.includes('PORT')) env['PORT'] = '3000';
  return { env, unknown: required.filter((name) => !(name in env)) };
}
