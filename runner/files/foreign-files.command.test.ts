// @module-tag slow
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { hasMark } from '../../reports/own-mark.js';
import { UserProject } from '../fixtures/user-project.js';
import { isForeign } from './foreign-files.js';

const project = new UserProject({
  'one.sim.js': `import { simulation } from 'kelpie-dst';
export default simulation('one', { faults: 'none' }, async (sim) => sim.assert(false, 'it is wrong'));`,
  'app.js': `import { createServer } from 'node:http';
createServer((request, response) => response.end()).listen(80);`,
  'one.races.js': `import { defineRaces } from 'kelpie-dst';
export default defineRaces({ app: './app.js', requests: { ping: 'POST /ping' } });`,
});
afterAll(() => project.remove());

const STORM = 'storm --scenario ./one.sim.js --seeds 1 --workers 1 --no-shrink';
const MINE = '{ "about": "a file of a project that uses kelpie-dst" }\n';

test.each([
  [`${STORM} --out a`, 'a/index.html'],
  [`${STORM} --out b`, 'b/results.jsonl'],
  [`${STORM} --coverage --out c`, 'c/lcov.info'],
  ['races ./one.races.js --workers 1 --out d', 'd/report.json'],
  ['shrink 1 --scenario ./one.sim.js', 'one-1.min.json'],
])('%s keeps %s', (command, path) => {
  project.write({ [path]: MINE });
  const { code, output } = project.shell(`kelpie-dst ${command} 2>&1`);
  expect([code, project.read(path)], output).toEqual([2, MINE]);
  expect(output).toContain(`'${path}' would be replaced`);
});

test('a command replaces what kelpie-dst has written, and a file that the user names', () => {
  project.write({ 'found/failures/01-assert-it-is-wrong.txt': MINE, 'named.json': MINE });
  project.shell(`kelpie-dst ${STORM} --out found; kelpie-dst races ./one.races.js --workers 1 --out raced`);
  const ofStorm = [
    'storm.json',
    'results.jsonl',
    'inputs.jsonl',
    'report.json',
    'junit.xml',
    'index.html',
    'failures/01-assert-it-is-wrong-2.json',
  ];
  for (const path of [...ofStorm.map((name) => `found/${name}`), 'raced/report.json', 'raced/junit.xml']) {
    expect([hasMark(project.read(path)), isForeign(join(project.directory, path))], path).toEqual([true, false]);
  }
  expect(project.read('found/failures/01-assert-it-is-wrong.txt')).toBe(MINE);
  expect(project.shell('kelpie-dst shrink 1 --scenario ./one.sim.js --out named.json').code).toBe(1);
  expect(project.read('named.json')).toContain('kelpie-dst-case');
});
