/** Declared rules, from the description to the report and its replay. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'app.js': readFileSync(new URL('./fixtures/declared.js', import.meta.url), 'utf8'),
  'app.races.js': `import { postgres, redis } from 'kelpie-dst';
    const { SERVICE, BUG = '', RULE = SERVICE } = process.env;
    const rules = {
      transfer: { always: (send, { db }) => [db.command('MGET', 'a', 'b')].filter(([a, b]) => Number(a) + Number(b) !== 0) },
      price: { always: async (send, { db }) => (await send(['GET', '/'])).body.price === db.command('GET', 'price') },
      dated: { always: (send, hosts, bornMs) => Math.abs(Date.now() - bornMs) < 3_600_000 },
      broken: { settled: () => [{ id: 7 }] },
      silent: { always: async () => {} },
      sql: { always: 'select * from ordres' },
    };
    export default {
      app: './app.js', env: { SERVICE, BUG }, instances: 1, skip: ['drop', 'stall', 'job', 'sigterm', 'abort'],
      hosts: { db: redis(), ...(RULE === 'sql' && { pg: postgres() }) },
      setUp(send, { db }) { db.command('SET', 'price', 1); return Date.now(); },
      requests: { act: ['POST', '/'] },
      rules: { [RULE]: rules[RULE] },
    };`,
});
afterAll(() => project.remove());

const RACES = 'npx kelpie-dst races app.races.js --triples 0 --workers 1';
const reportOf = (command: string) => JSON.parse(project.shell(`${command} --json 2>/dev/null`).output);
const ofRules = ({ findings }) => findings.filter(({ kind }) => kind.startsWith('rule'));

test.each([['price', 'after a response', 'the function returned false'], ...fullOnly(['transfer', 'after a commit', '["-1",null]'])])(
  'the service %s breaks its rule only for a moment, and not after its fix',
  (SERVICE, label, fact) => {
    const findings = ofRules(reportOf(`SERVICE=${SERVICE} BUG=1 ${RACES}`));
    expect(findings).toMatchObject([{ id: `rule-broken-in-turn/${SERVICE}`, level: 'error', outcomes: [{ label, facts: [fact] }] }]);
    expect(project.shell(`SERVICE=${SERVICE} BUG=1 ${findings[0].reproduce}`).output).toContain('reproduced');
    expect(project.shell(`SERVICE=${SERVICE} ${findings[0].reproduce}`).output).toContain('gone');

    const fixed = reportOf(`SERVICE=${SERVICE} ${RACES}`);
    expect(fixed).toMatchObject({ findings: [], rules: [{ name: SERVICE, unchecked: 0 }] });
    expect(fixed.rules[0].checks).toBeGreaterThan(fixed.rules[0].trials);
    expect(fixed.tried.warmRuns).toBeGreaterThan(fixed.tried.runs / 2);
  },
);

test.each([
  ['broken', /the rule 'broken' is broken before any request; .*\n {2}\{"id":7\}/],
  ...fullOnly(
    ['silent', /the rule 'silent' cannot be checked; .*\n {2}the function returned undefined; return/],
    ['sql', /the rule 'sql' cannot be checked; .*\n {2}relation "ordres" does not exist/],
  ),
])('the rule %s is a usage error', (RULE, message) => {
  expect(project.shell(`SERVICE=transfer RULE=${RULE} ${RACES}`)).toEqual({ code: 2, output: expect.stringMatching(message) });
});

test('a rule reads the simulated clock', { tags: 'full' }, () => {
  expect(reportOf(`SERVICE=transfer RULE=dated ${RACES}`).findings).toEqual([]);
});

test('shards merge into the findings and counts of one search, and its id accepts a breach', { tags: 'full' }, () => {
  const races = `SERVICE=transfer BUG=1 ${RACES}`;
  const whole = reportOf(races);
  for (const nth of [1, 2]) project.shell(`${races} --shard ${nth}/2 --out shard-${nth}`);
  const merged = reportOf('npx kelpie-dst report shard-1 shard-2');
  expect(ofRules(merged).map(({ id }) => id)).toEqual(['rule-broken-in-turn/transfer']);
  expect(merged.rules).toEqual(whole.rules);

  project.write({ 'app.races.accepted.json': '{ "rule-broken-in-turn/transfer": "known" }' });
  expect(ofRules(reportOf(races))).toMatchObject([{ accepted: 'known' }]);
});
