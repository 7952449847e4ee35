import { expect, test } from 'vitest';
import { type Files, projectWith } from '../../src/node/loader/fixtures/projects.js';
import { firstRaces } from './init-races.js';

const needs = (name: string, field = 'dependencies', more = {}): string => JSON.stringify({ [field]: { [name]: '1' }, ...more });
const CMS = 'node_modules/cms/package.json';

test.each<[string, Files, string[]]>([
  ['a dependency of a dependency', { [CMS]: needs('store'), 'node_modules/store/package.json': needs('pg') }, ['postgres']],
  ['an optional dependency', { [CMS]: needs('ioredis', 'optionalDependencies') }, ['redis']],
  ['a peer', { [CMS]: needs('pg', 'peerDependencies') }, ['postgres']],
  ['an optional peer', { [CMS]: needs('pg', 'peerDependencies', { peerDependenciesMeta: { pg: { optional: true } } }) }, []],
  ['a driver of MySQL', { [CMS]: needs('mysql2') }, ['mysql']],
  ['two databases', { [CMS]: needs('mongoose'), 'api/package.json': needs('pg') }, ['postgres', 'mongodb']],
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
