import { expect, test } from 'vitest';
import { type Files, projectWith } from '../../src/node/loader/fixtures/projects.js';
import { firstRaces } from './races-draft.js';

const needs = (name: string, field = 'dependencies', more = {}): string => JSON.stringify({ [field]: { [name]: '1' }, ...more });
const CMS = 'node_modules/cms/package.json';

test.each<[string, Files, string[]]>([
  ['a dependency of a dependency', { [CMS]: needs('store'), 'node_modules/store/package.json': needs('pg') }, ['postgres']],
  ['an optional dependency', { [CMS]: needs('ioredis', 'optionalDependencies') }, ['redis']],
  ['a peer', { [CMS]: needs('pg', 'peerDependencies') }, ['postgres']],
  ['an optional peer', { [CMS]: needs('pg', 'peerDependencies', { peerDependenciesMeta: { pg: { optional: true } } }) }, []],
  ['a driver of MySQL', { [CMS]: needs('mysql2') }, ['mysql']],
  ['a mailer', { [CMS]: needs('nodemailer') }, ['smtp']],
  ['two databases', { [CMS]: needs('mongoose'), 'api/package.json': needs('pg') }, ['postgres', 'mongodb']],
  ['a tool for every database', { [CMS]: needs('prisma'), 'node_modules/prisma/package.json': needs('mysql2') }, []],
  ['a cycle', { [CMS]: needs('cms') }, []],
  ["the entry's own package", { 'api/package.json': needs('pg') }, ['postgres']],
  ['a development tool', { 'package.json': needs('cms', 'devDependencies'), [CMS]: needs('pg') }, []],
  [
    'an imported tool',
    { 'package.json': needs('cms', 'devDependencies'), [CMS]: needs('pg'), 'api/main.js': "import 'cms'" },
    ['postgres'],
  ],
  ['this package', { 'package.json': needs('kelpie-dst'), 'node_modules/kelpie-dst/package.json': needs('ioredis') }, []],
  [
    "pnpm's links",
    {
      'node_modules/cms': { link: '.pnpm/cms/node_modules/cms' },
      'node_modules/.pnpm/cms/node_modules/cms/package.json': needs('store'),
      'node_modules/.pnpm/cms/node_modules/store/package.json': needs('pg'),
    },
    ['postgres'],
  ],
])('the servers of a draft, with %s', (_name, files, servers) => {
  const { text } = firstRaces(projectWith({ 'package.json': needs('cms'), 'api/main.js': '', ...files }), 'api/main.js');
  expect(text.match(/\w+(?=\(\))/g) ?? []).toEqual(servers);
});

const TOOL = { 'node_modules/cms/package.json': '{ "bin": { "cms": "bin/cms" } }', 'node_modules/cms/bin/cms': '' };
const draftOf = (scripts: object, files: Files, entry = ''): string => {
  const manifest = JSON.stringify({ scripts, dependencies: { pg: '1', ioredis: '1', cms: '1', prisma: '1' } });
  return firstRaces(projectWith({ 'package.json': manifest, 'server.js': '', ...TOOL, ...files }), entry).text;
};

test.each<[object, Files, RegExp]>([
  [{ start: 'node ./bin/www' }, { 'bin/www': '' }, /app: '\.\/bin\/www',\n/],
  [{ start: 'cms start --title "a b"' }, {}, /app: '\.\/node_modules\/cms\/bin\/cms',\n {2}args: \['start', '--title', 'a b'\]/],
  [{ start: 'cms start', 'start:prod': 'node dist/main' }, { 'src/main.ts': '' }, /app: '\.\/src\/main\.ts'/],
  [
    { start: 'cross-env MODE=prod npm run serve', serve: 'node --env-file .env -r ./trace.js server' },
    {},
    /app: '\.\/server\.js'[^]*MODE: 'prod', NODE_OPTIONS: '-r \.\/trace\.js'/,
  ],
  [{ start: 'cms migrate && node server.js' }, {}, /server\.js[^]*program: '\.\/node_modules\/cms\/bin\/cms', args: \['migrate'\] \}/],
  [
    { start: 'node .', 'migrate:down': 'tsx down.ts', 'db:migrate': 'DATABASE_URL=postgres://localhost/dev tsx up.ts' },
    { 'index.js': '', 'down.ts': '', 'up.ts': 'process.env.PG_URL' },
    /program: '\.\/up\.ts', env: \{ PG_URL: 'postgres:\/\/postgres@db\/postgres' \}/,
  ],
  [
    { start: 'node server.js', migrate: 'prisma migrate deploy' },
    { 'node_modules/prisma/package.json': '{ "bin": "a.js" }', 'node_modules/prisma/a.js': '', 'prisma/migrations/1/migration.sql': '' },
    /schema: \{ files: '\.\/prisma\/migrations' \}/,
  ],
])('a draft follows the scripts %j', (scripts, files, expected) => expect(draftOf(scripts, files)).toMatch(expected));

test('a draft has aws() with what the program names', () => {
  const dependencies = { '@aws-sdk/client-s3': '1', '@aws-sdk/client-sqs': '1', ioredis: '1' };
  const variables = ['AWS_REGION', 'S3_ENDPOINT', 'S3_UPLOADS_BUCKET', 'QUEUE_URL', 'ORDERS_TOPIC_ARN', 'SQS_ENDPOINT_URL'];
  const code = `${variables.map((name) => `process.env.${name}`).join(';')}; put({ Bucket: 'logos' })`;
  const { text } = firstRaces(projectWith({ 'package.json': JSON.stringify({ dependencies }), 'server.js': code }), 'server.js');
  expect(text).toContain("aws: aws({ buckets: ['uploads-bucket', 'logos'], queues: ['queue'], topics: ['orders-topic'] })");
  expect(text).toContain("QUEUE_URL: 'http://aws/000000000000/queue', S3_ENDPOINT: 'http://aws', S3_UPLOADS_BUCKET: 'uploads-bucket'");
  expect(text).not.toContain('AWS_REGION');
});

test('a script that names no module asks for one', () => {
  expect(() => draftOf({ start: 'npm start' }, {})).toThrow(/script 'start' .* --races \.\/server\.js/);
  expect(draftOf({}, { 'bin/www': '' }, 'bin/www')).toContain("app: './bin/www'");
});

test('a draft sets the variables that the imports of the entry read', () => {
  const text = draftOf(
    {},
    {
      'server.js': "import './settings.js';\n// process.env.OLD_SECRET\nconst { REDIS_HOST, MAIL_URL, LEVEL = 'info' } = process.env;",
      'settings.js': "export default [process.env.DB_HOST ?? 'localhost', process.env['DB_USER'], process.env.JWT_SECRET];",
      'unused.js': 'process.env.OTHER_SECRET',
      '.env': 'JWT_SECRET=madeUpInFile',
    },
    'server.js',
  );
  expect(text).toMatch(
    /reads MAIL_URL\.\n {2}env: \{ DB_HOST: 'db', DB_USER: 'postgres', REDIS_HOST: 'redis', JWT_SECRET: 'made-up[\w-]+' \}/,
  );
});

const routesOfDraft = (files: Files): string[] => draftOf({}, files, 'server.js').match(/(?<=^ {4}')[A-Z]+ [^']*/gm) ?? [];

test.each<[string, Files, string[]]>([
  [
    'routers that are mounted in routers',
    {
      'server.js': "import v1 from './v1.js';\nimport { check } from './check.js';\napp.get('/health', ok);\napp.use('/v1', check, v1);",
      'check.js': "export const check = async () => { cache.get('/a'); return axios.post('/elsewhere', {}); };",
      'v1.js':
        "const users = require('./users.js');\nconst all = [{ path: '/users', route: users }];\nrouter.use('/notes', require('./notes.js'));",
      'users.js': "router\n  .route('/:id')\n  .get(auth('read'), one)\n  .delete(remove);\nrouter.post('/', add);",
      'notes.js': "router.put('/:id', (request) => notes.get(request.id));",
    },
    ['GET /health', 'POST /v1/users', 'GET /v1/users/:id', 'DELETE /v1/users/:id', 'PUT /v1/notes/:id'],
  ],
  [
    'a plugin of Fastify',
    {
      'server.js': "import notes from './notes.js';\nawait app.register(notes, { prefix: '/api' });",
      'notes.js': "app.route({ url: '/notes', method: 'POST', handler });",
    },
    ['POST /api/notes'],
  ],
  ['a router of Koa', { 'server.js': "const router = new Router({ prefix: '/api' });\nrouter.post('/notes', add);" }, ['POST /api/notes']],
  [
    'a controller of NestJS',
    { 'server.js': "@Controller('notes') class A { @Post() a() {} @Get(':id') b() {} }" },
    ['POST /notes', 'GET /notes/:id'],
  ],
])('a draft has the routes of %s', (_name, files, routes) => expect(routesOfDraft(files)).toEqual(routes));

test.each<[string, Files]>([
  [
    'convict',
    {
      'server.js':
        "convict({ a: { default: null, env: 'BANK_URL' }, b: { env: 'LEVEL', default: 'info' }, c: { default: 'x', env: 'DB_HOST' } })",
    },
  ],
  ['nconf', { 'server.js': "nconf.get('BANK_URL'), nconf.get('DB_HOST')" }],
  [
    'env-schema',
    { 'server.js': "require('env-schema')({ schema: { properties: {\nBANK_URL: {},\nLEVEL: { default: 'info' },\nDB_HOST: {} } } })" },
  ],
  ['config', { 'server.js': 'process.env.BANK_URL', 'config/custom-environment-variables.json': '{ "db": { "host": "DB_HOST" } }' }],
])('a draft has the variables that are read through %s', (_name, files) => {
  expect(draftOf({}, files, 'server.js')).toMatch(/reads BANK_URL\.\n {2}env: \{ DB_HOST: 'db',/);
});
