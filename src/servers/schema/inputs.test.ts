import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Files, projectWith } from '../../node/loader/fixtures/projects.js';
import { inputsOf, keyOfInputs } from './inputs.js';

const PROGRAM = { 'migrate.js': 'a', '.env': 'KEY=one', 'package-lock.json': '1' };
const driverIn = (directory: string, seeds = 'd'): Files => ({ [`${directory}/index.js`]: 'b', [`${directory}/seeds/1.sql`]: seeds });
const INSTALLED = { ...PROGRAM, ...driverIn('node_modules/driver'), 'node_modules/codec/index.js': 'c' };

function isFoundAfter(files: Files): boolean {
  const first = projectWith(INSTALLED);
  const at = (path: string): string => join(first, path);
  const lookups = [
    { specifier: 'driver', from: at('migrate.js'), found: at('node_modules/driver/index.js') },
    { specifier: 'codec', from: at('node_modules/driver/index.js'), found: at('node_modules/codec/index.js') },
    { specifier: 'plugin', from: at('node_modules/driver/index.js'), found: undefined },
  ].map((lookup) => ({ ...lookup, manner: 'require' as const }));
  const paths = ['migrate.js', '.env', 'node_modules', 'node_modules/driver/index.js', 'node_modules/driver/seeds/1.sql'].map(at);
  const inputs = inputsOf({ lookups, paths }, first);
  return keyOfInputs('', inputs, projectWith(files)) === keyOfInputs('', inputs, first);
}

const STORE = 'node_modules/.pnpm/driver@1/node_modules';

test.each<[string, Files]>([
  ['an install of another package', { ...INSTALLED, 'package-lock.json': '2', 'node_modules/prettier/index.js': '' }],
  ['a package has moved', { ...PROGRAM, ...driverIn('node_modules/driver'), 'node_modules/driver/node_modules/codec/index.js': 'c' }],
  [
    'a change of the package manager',
    {
      ...PROGRAM,
      ...driverIn(`${STORE}/driver`),
      [`${STORE}/codec/index.js`]: 'c',
      'node_modules/driver': { link: '.pnpm/driver@1/node_modules/driver' },
    },
  ],
])('prepared data is found after %s', (_, files) => expect(isFoundAfter(files)).toBe(true));

test.each<[string, Files]>([
  ['a credential', { '.env': 'KEY=two' }],
  ['a module of a package', { 'node_modules/codec/index.js': 'new' }],
  ['another file of a package', driverIn('node_modules/driver', 'new')],
  ['the package that an import finds', { 'node_modules/driver/node_modules/codec/index.js': 'new' }],
  ['an optional package', { 'node_modules/plugin/index.js': 'new' }],
])('prepared data is not found after a change of %s', (_, changed) => expect(isFoundAfter({ ...INSTALLED, ...changed })).toBe(false));
