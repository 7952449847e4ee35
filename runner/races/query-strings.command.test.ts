/** Other requests run between the statements of one query string. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { hasServer } from '../../src/servers/mysql/fixtures/clients.js';
import { UserProject } from '../fixtures/user-project.js';

const SCHEMA = 'create table t (k int primary key, n int); insert into t values (1, 1), (2, 1); create table log (n int)';
/** Unless it locks row 1, a change between its insert and its update is lost. */
const moving = (locked: number): string =>
  `begin; select n from t where k = ${locked} for update; insert into log select n from t where k = 1; update t set n = 0 where k = 1; commit`;

function findingsOf(maker: string, copy: string): readonly string[] {
  const env = { DATABASE_URL: `${maker}://app@db/app`, copy, change: 'update t set n = n + 5 where k = 1' };
  const project = new UserProject({
    'app.js': readFileSync(join(import.meta.dirname, 'fixtures', 'query-strings.js'), 'utf8'),
    'app.races.js': `import { defineRaces, ${maker} } from 'kelpie-dst';
      export default defineRaces({ app: './app.js', skip: ['drop'], env: ${JSON.stringify(env)}, hosts: { db: ${maker}({ schema: '${SCHEMA}' }) },
        requests: { copy: ['POST', '/copy'], change: ['POST', '/change'] } });`,
  });
  onTestFinished(() => project.remove());
  const { code, output } = project.shell('npx kelpie-dst races ./app.races.js --workers 1 --triples 0 --out out');
  expect(code, output).toBeLessThan(2);
  return (JSON.parse(project.read('out/report.json')) as { findings: unknown[] }).findings.map((finding) => JSON.stringify(finding));
}

describe.each([
  { maker: 'postgres', isMissing: false, first: '' },
  ...fullOnly({ maker: 'mysql', isMissing: !hasServer, first: 'set transaction isolation level read committed;' }),
])('on $maker', ({ maker, isMissing, first }) => {
  test.skipIf(isMissing)('a single statement of another request falls into a gap', () => {
    const findings = findingsOf(maker, first + moving(2));
    expect(findings).toContainEqual(expect.stringMatching(/held before statement \d of .* while change ran/));
  });

  test.skipIf(isMissing)('a lock closes the gaps', { tags: 'full' }, () => expect(findingsOf(maker, first + moving(1))).toEqual([]));
});
