/** A simulation file can import what the other files of its project can. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'package.json': '{ "type": "module", "imports": { "#plain": "./lib/plain.js" } }',
  'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./lib/*"] } } }',
  'lib/data': 'found',
  'lib/plain.js': "export default 'found';",
  'lib/url.ts': "import fs from 'node:fs'; export default fs.readFileSync(new URL('data', import.meta.url), 'utf8') as string;",
  'lib/directory.js':
    "import fs from 'node:fs'; const __dirname = import.meta.dirname; export default fs.readFileSync(__dirname + '/data', 'utf8');",
  'lib/common.cjs': "module.exports = require('node:fs').readFileSync(__dirname + '/data', 'utf8');",
  'lib/require.js':
    "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url); export default require('node:path').basename('a/found');",
  'lib/timer.js': "setInterval(() => {}, 1000); export default 'found';",
});
afterAll(() => project.remove());

function expectPass(file: string, source: string): void {
  project.write({ [file]: source });
  const { code, output } = project.shell(`timeout 300 node_modules/.bin/kelpie-dst storm --seeds 1 --workers 1 --scenario ./${file}`);
  expect(code, output).toBe(0);
}

test.each([
  ...fullOnly('@/plain'),
  '#plain',
  ...fullOnly('./lib/url', './lib/directory.js', './lib/common.cjs', './lib/require.js', './lib/timer.js'),
])('a storm passes and ends with an import of %s', (name) => {
  expectPass(
    'imports.sim.ts',
    `import assert from 'node:assert';
import { simulation } from 'kelpie-dst';
import value from '${name}';
export default simulation('imports', async () => assert.equal(value, 'found'));`,
  );
});

test('a simulation file may be CommonJS', { tags: 'full' }, () => {
  expectPass('common.sim.cjs', "module.exports = require('kelpie-dst').simulation('common', (sim) => sim.sleep(1));");
});
