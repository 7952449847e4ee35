/** The text of a confirmation script. What comes from the user's service is in it only as JSON. */
import { markOf } from '../../../reports/own-mark.js';
import type { ExportedData, ExportedRequest } from '../../../src/races/exported-trial.js';
import { MONGODB } from '../../../src/servers/mongodb/protocol.js';

export interface Cell {
  /** As the finding names it. */
  readonly name: string;
  /** As the database names it. */
  readonly table: string;
  /** The path within a row. Empty for the number of rows. */
  readonly field: readonly string[];
}

export interface Race {
  readonly id: string;
  /** On the simulated clock. */
  readonly date: string;
  readonly instances: number;
  readonly requests: readonly ExportedRequest[];
  /** For each request, the tables that it changes when it is sent alone. */
  readonly changes: readonly (readonly string[])[];
  readonly cells: readonly Cell[];
  /** The finding is about these statuses, so one of them is wrong unless the requests also get it in turn. */
  readonly rejections: readonly number[];
}

const HEAD = `// ${markOf('script')}
// Repeats a race on a real server. It REPLACES THE DATA of the database, and the server makes its usual calls to other services.
// Run it in the project. Exit codes: 1 if the race has happened, 0 if not, 2 if it could not be tried.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
`;

const OF_POSTGRES = `async function connect(url) {
  const client = new (require('pg').Client)({ connectionString: url, lock_timeout: 5000 });
  await client.connect();
  return {
    name: (await client.query('select current_database() as name')).rows[0].name,
    // The setting turns foreign keys and triggers off, and needs a superuser.
    load: () => client.query(['begin; set local session_replication_role = replica;', ...rows, 'commit'].join('\\n')),
    read: async (table) => (await client.query(\`select to_json(t.*) as row from \${table} t\`)).rows.map(({ row }) => row),
  };
}`;

const OF_MONGODB = `// The drivers of Mongoose 5 and 6 cannot read Extended JSON.
function parseWith({ Binary, BSONRegExp, Decimal128, Double, Int32, Long, ObjectId }, text) {
  const makers = {
    $oid: (hex) => new ObjectId(hex),
    $date: (ms) => new Date(ms.toNumber()),
    $numberInt: (digits) => new Int32(Number(digits)),
    $numberLong: (digits) => Long.fromString(digits),
    $numberDouble: (digits) => new Double(Number(digits)),
    $numberDecimal: (digits) => Decimal128.fromString(digits),
    $binary: ({ base64, subType }) => new Binary(Buffer.from(base64, 'base64'), parseInt(subType, 16)),
    $regularExpression: ({ pattern, options }) => new BSONRegExp(pattern, options),
  };
  return JSON.parse(text, (_name, value) => {
    const [type = ''] = value?.constructor === Object ? Object.keys(value) : [];
    if (/^\\$(timestamp|code|symbol|minKey|maxKey)$/.test(type)) throw new Error(\`loading a \${type} needs version 5 of mongodb; nothing was changed\`);
    return Object.hasOwn(makers, type) ? makers[type](value[type]) : value;
  });
}

async function connect(url) {
  const driver = require('mongodb');
  const { MongoClient, BSON } = driver;
  const collections = BSON?.EJSON ? BSON.EJSON.parse(rows.join(''), { relaxed: false }) : parseWith(driver, rows.join(''));
  const options = { ...(!BSON && { useUnifiedTopology: true }), ...(!flags['allow-remote'] && { directConnection: true }) };
  const db = (await MongoClient.connect(url, options)).db();
  async function load() {
    for (const { name } of await db.listCollections({ type: 'collection', name: /^(?!system\\.)/ }).toArray()) await db.collection(name).deleteMany({});
    for (const [name, documents] of Object.entries(collections))
      if (documents.length > 0) await db.collection(name).insertMany(documents, { bypassDocumentValidation: true });
  }
  return { name: db.databaseName, load, read: (name) => db.collection(name).find().toArray() };
}`;

const BODY = `const USAGE = 'usage: --url URL [--url URL] --database URL --overwrite NAME [--times 20] [--header "name: value"] [--allow-remote]';
const require = createRequire(\`\${process.cwd()}/\`);
const show = JSON.stringify;
process.on('uncaughtException', (error) => {
  console.error([error.message, error.cause?.message ?? []].flat().join(': '));
  process.exit(2);
});

const one = { type: 'string' };
const list = { type: 'string', multiple: true };
const options = { url: list, header: list, database: one, overwrite: one, times: one, 'allow-remote': { type: 'boolean' } };
const flags = parseArgs({ options }).values;
const times = Number(flags.times ?? 20);
if (!flags.url || !flags.database || !flags.overwrite) throw new Error(\`\${USAGE}\\n--overwrite names the database whose data may be lost\`);
if (!(Number.isInteger(times) && times >= 1 && times <= 1000)) throw new Error('--times must be a whole number from 1 to 1000');
for (const address of flags['allow-remote'] ? [] : [...flags.url, flags.database]) {
  const url = URL.canParse(address) ? new URL(address) : undefined;
  const inQuery = [...(url?.searchParams ?? [])].filter(([name]) => /^(proxy)?host$/i.test(name)).map(([, host]) => host);
  const remote = [url?.hostname ?? '', ...inQuery].find((host) => !/^(localhost|127(\\.\\d+){3}|\\[::1\\])$/.test(host));
  if (remote !== undefined) throw new Error(\`the host \${show(remote)} is not local; give URLs with localhost, or add --allow-remote\`);
}
const db = await connect(flags.database);
if (db.name !== flags.overwrite) throw new Error(\`the database is \${show(db.name)}, but --overwrite names \${show(flags.overwrite)}; nothing was changed\`);

async function send(at, server = flags.url[at % flags.url.length]) {
  const { method, path, body, base64, ...request } = race.requests[at];
  const headers = new Headers(request.headers);
  for (const header of flags.header ?? []) headers.set(...header.split(/: *(.*)/s, 2));
  const url = new URL(server).origin + path;
  const content = base64 ? Buffer.from(base64, 'base64') : body;
  const response = await fetch(url, { method, headers, body: content, redirect: 'manual', signal: AbortSignal.timeout(30_000) });
  await response.arrayBuffer();
  return response.status;
}

const REMEDY = \`Start the server on this database with the variables of the description. If a token has expired, pass a new one with --header, or set the server's clock to \${race.date}\`;

// A server on another database would get all these writes, and no race would show here.
for (const server of flags.url) {
  for (const [at, tables] of race.changes.entries()) {
    if (tables.length === 0) continue;
    await db.load();
    async function content() {
      const found = [];
      for (const table of tables) found.push((await db.read(table)).map((row) => show(row)).sort());
      return show(found);
    }
    const before = await content();
    const status = await send(at, server);
    // A request may write after its response.
    for (let waits = 0; (await content()) === before; waits++) {
      if (waits === 30 || status >= 400)
        throw new Error(\`\${show(race.requests[at].name)} got \${status} from \${new URL(server).origin}, but did not change the database \${show(db.name)}, so nothing more was sent. \${REMEDY}\`);
      await sleep(100);
    }
    await sleep(50);
  }
}

/** Each step has the requests that are sent together. */
async function play(steps) {
  await db.load();
  const statuses = race.requests.map(() => null);
  for (const step of steps) {
    await Promise.all(step.map(async (at) => (statuses[at] = await send(at))));
    await sleep(50);
  }
  const cells = [];
  for (const { table, field } of race.cells) {
    const found = await db.read(table);
    cells.push(field.length === 0 ? [\`rows: \${found.length}\`] : found.map((row) => show(field.reduce((value, key) => value?.[key], row))).sort());
  }
  return { statuses, cells, successes: show(statuses.map((status) => status !== null && status < 400)) };
}

// What is right: the requests in turn, in every order. A request that is rejected counts as not sent.
const all = race.requests.map((_request, at) => at);
const ordersOf = (left) => [[], ...left.flatMap((first) => ordersOf(left.filter((at) => at !== first)).map((rest) => [[first], ...rest]))];
const serial = [];
const varying = new Set();
for (const order of ordersOf(all)) {
  const outcome = await play(order);
  const again = await play(order);
  outcome.cells.forEach((cell, at) => show(cell) === show(again.cells[at]) || varying.add(at));
  serial.push(outcome, again);
}
const failing = all.find((at) => serial.every(({ statuses }) => (statuses[at] ?? 400) >= 400));
if (failing !== undefined)
  throw new Error(\`\${show(race.requests[failing].name)} fails even in turn, with \${serial.at(-1).statuses[failing]}. \${REMEDY}\`);
for (const at of varying) console.log(\`\${show(race.cells[at].name)} differs between equal runs, so it is not compared\`);
if (race.instances > flags.url.length) console.log('This race was found on two instances. Start a second one, and give --url twice.');

const compared = [...race.cells.keys()].filter((at) => !varying.has(at));
const isOdd = (status) => race.rejections.includes(status) && !serial.some(({ statuses }) => statuses.includes(status));
let wrong = 0;
for (let nth = 0; nth < times; nth++) {
  const outcome = await play([all]);
  const peers = outcome.statuses.some(isOdd) ? [] : serial.filter((other) => other.successes === outcome.successes);
  if (peers.some((other) => compared.every((at) => show(other.cells[at]) === show(outcome.cells[at]))) || wrong++ > 0) continue;
  const right = peers.length > 0 ? peers : serial.filter(({ statuses }) => !statuses.includes(null));
  const line = (name, valueOf) => console.log(\`\${name}\\n  together: \${valueOf(outcome)}\\n  in turn:  \${[...new Set(right.map(valueOf))].join('  or  ')}\`);
  line('statuses', ({ statuses }) => statuses.join(', '));
  for (const at of compared) {
    const sets = [outcome, ...right].map(({ cells }) => new Set(cells[at]));
    const differing = (values) => [...values.filter((value) => sets.some((set) => !set.has(value))), \`(of \${values.length})\`];
    line(show(race.cells[at].name), ({ cells }) => (cells[at].length > 10 ? differing(cells[at]) : cells[at]).join(', '));
  }
}
console.log(wrong > 0 ? \`Confirmed: wrong in \${wrong} of \${times} tries.\` : \`Not seen in \${times} tries. A narrow race may need more --times.\`);
process.exit(wrong > 0 ? 1 : 0);
`;

const literalOf = (value: unknown): string => JSON.stringify(value, undefined, 2);

export const scriptOf = (race: Race, { product, rows }: ExportedData): string =>
  [
    HEAD,
    `const race = ${literalOf(race)};\n`,
    `const rows = ${literalOf(rows)};\n`,
    `${product === MONGODB ? OF_MONGODB : OF_POSTGRES}\n`,
    BODY,
  ].join('\n');
