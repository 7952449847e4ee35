/** `races` on MongoDB. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RacesReport } from './report/races-report.js';
import { hasServer } from '../../src/servers/mongodb/fixtures/clients.js';
import { UserProject } from '../fixtures/user-project.js';

const SCHEMA = { collections: { wallets: { documents: [{ cents: 1_000, history: [], __v: 0 }] } } };

function projectOf(service: string): UserProject {
  const project = new UserProject({
    'app.js': readFileSync(join(import.meta.dirname, 'fixtures', 'mongodb-services.js'), 'utf8'),
    'schema.json': JSON.stringify(SCHEMA),
    'app.races.js': `import { defineRaces, mongodb } from 'kelpie-dst';
      const env = { SERVICE: '${service}', BUG: process.env.BUG ?? '' };
      const db = mongodb({ schema: { files: './schema.json' } });
      export default defineRaces({ app: './app.js', skip: ['drop'], env, hosts: { db }, requests: { act: ['POST', '/'] } });`,
  });
  onTestFinished(() => project.remove());
  return project;
}

function search(project: UserProject, bug: string, flags = '') {
  const { code, output } = project.shell(`BUG=${bug} npx kelpie-dst races ./app.races.js --workers 1 --triples 2 --out out ${flags}`);
  return { code, output, findings: (JSON.parse(project.read('out/report.json')) as RacesReport).findings };
}

describe.skipIf(!hasServer)('pairs', () => {
  test.each([
    ['upsert', 'race-within-a-statement/act', 'Two upserts'],
    ['version', 'lost-update/act', 'optimisticConcurrency'],
    ['session', 'write-outside-the-transaction/act', 'Pass the session'],
    ['lists', 'partial-write/act', 'one transaction'],
    ['counter', 'write-skew/act', 'unique index'],
    ['lock', 'lost-update/act', '$inc'],
    ['booking', 'write-skew/act', 'the same document'],
  ])('the service %s has the finding %s only with its bug', { tags: 'full' }, (service, id, remedy) => {
    const project = projectOf(service);
    const bad = search(project, '1', '--fail-fast');
    expect([bad.code, bad.findings[0]?.id], bad.output).toEqual([1, id]);
    expect(bad.findings[0]?.remedy).toContain(remedy);
    const good = search(project, '');
    expect([good.code, good.findings], good.output).toEqual([0, []]);
  });
});

describe.skipIf(!hasServer)('a saved case', () => {
  test('shows the lines of the user through Mongoose, and replays without a server', () => {
    const project = projectOf('session');
    const { output } = search(project, '1', '--fail-fast');
    expect(output.replace(/\n {5,}/g, ' ')).toMatch(/act +payments\.insertOne\(.* -> 1 document inserted +\(app\.js:\d+\)/);
    const [replay] = /npx kelpie-dst replay \S+/.exec(output) ?? [];
    const replayed = project.shell(`BUG=1 KELPIE_DST_MONGOD=/nowhere/mongod ${replay}`);
    expect([replayed.code, replayed.output]).toEqual([1, expect.stringContaining('reproduced:')]);
  });
});
