// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { OPTIONAL_KINDS } from '../../../src/races/trials/lookup.js';
import { UserProject } from '../../fixtures/user-project.js';

/** It polls and has five routes, so each gets a glance. */
const FILES = {
  'app.js': `import { createServer } from 'node:http'; import Redis from 'ioredis';
    const db = new Redis('redis://db');
    setInterval(() => db.lpop('jobs'), 5000);
    createServer(async ({ url }, response) => {
      await db.set(url, url === '/add' ? Number(await db.get(url)) + 1 : 'on');
      response.end();
    }).listen(3000);`,
  'app.races.js': `import { defineRaces, redis } from 'kelpie-dst';
    export default defineRaces({ app: './app.js', env: { MODE: process.env.APP_MODE ?? '' }, hosts: { db: redis() }, instances: 1,
      skip: ${JSON.stringify(OPTIONAL_KINDS)}, requests: Object.fromEntries(['add', 'b', 'c', 'd', 'e'].map((name) => [name, ['POST', '/' + name]])) });`,
};
const SEARCH = 'kelpie-dst races app.races.js --triples 0 --workers 1';

test('a stopped search goes on to the report of a whole one, unless its inputs have changed', () => {
  const project = new UserProject(FILES);
  onTestFinished(() => project.remove());
  const report = () => ({ ...JSON.parse(project.read('.kelpie-dst/races/report.json')), wallMs: 0 });
  const refused = (why: string) => ({ code: 2, output: expect.stringContaining(why) });
  expect(project.shell(SEARCH).code).toBe(1);
  const whole = report();

  // The bug is in the first route, and all have had their turn before it is confirmed.
  expect(project.shell(`${SEARCH} --budget 10h --fail-fast`).output).toContain('has reached every writing route (5)');
  const stopped = report();
  expect(project.shell(`APP_MODE=other ${SEARCH} --resume`)).toEqual(refused('the variable APP_MODE'));
  project.write({ 'app.js': `${FILES['app.js']};` });
  expect(project.shell(`${SEARCH} --resume`)).toEqual(refused("'app.js' has changed"));
  project.write(FILES);
  project.shell(`${SEARCH} --resume --budget 1ms`);
  expect(report().tried.runs).toBeGreaterThan(stopped.tried.runs);
  expect(report().tried.runs).toBeLessThan(whole.tried.runs);
  project.shell(`${SEARCH} --resume`);
  expect(report()).toEqual(whole);

  expect(project.shell(`${SEARCH} --budget 1ms`)).toEqual({ code: 3, output: expect.stringContaining('has not reached any route') });
});
