// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';

test.each([
  ...fullOnly("readFile('data/a', 'utf8')"),
  "promisify(fs.readFile)('data/a', 'utf8')",
  ...fullOnly("await readFile('data/' + (await readdir('data'))[0], 'utf8')", "fs.readFileSync(await 'data/a', 'utf8')"),
])('only top-level code reads the real disk: %s', (read) => {
  const project = new UserProject({
    'data/a': 'real',
    'reads.sim.js': `import assert from 'node:assert';
import fs from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { simulation } from 'kelpie-dst';
const data = ${read};
export default simulation('reads', async () => {
  await assert.rejects(readFile('data/a'), { code: 'ENOENT' });
  assert.equal(await data, 'real');
});`,
  });
  onTestFinished(() => project.remove());
  const { code, output } = project.shell('node_modules/.bin/kelpie-dst run --seed 1 --check-determinism');
  expect(code, output).toBe(0);
});
