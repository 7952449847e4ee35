/** A search that several processes divide has the report of a single one. */
// @module-tag slow
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { RacesReport } from '../report/races-report.js';
import { hasRedis, type RedisServer, startRedis } from '../../../src/fixtures/redis-server.js';
import { UserProject } from '../../fixtures/user-project.js';
import { SEARCH, start, TILLS } from '../fixtures/tills.js';

const project = new UserProject(TILLS);
afterAll(() => project.remove());

const kelpie = (command: string, env?: NodeJS.ProcessEnv) => start(project, command, env).ended;
const reportIn = (out: string): RacesReport => JSON.parse(project.read(`${out}/report.json`));
const idsIn = (out: string) => reportIn(out).findings.map(({ id }) => id);
const refusal = (pattern: RegExp) => ({ code: 2, stderr: expect.stringMatching(pattern) });

function essenceOf(out: string) {
  const { findings, tried, ...rest } = reportIn(out);
  const bare = findings.map((finding) => ({ ...finding, saved: '', reproduce: '' }));
  return { ...rest, findings: bare, tried: { ...tried, runs: 0, warmRuns: 0 }, wallMs: 0 };
}

beforeAll(async () => {
  await kelpie(`${SEARCH} --out single`);
  expect(idsIn('single')).toEqual(['lost-update/sell', 'partial-write/move', 'read-after-the-write/ticket']);
});

test.each([
  ['--shard 3/2', /write i\/n/],
  ['--shard 1/2 --queue none', /leave one of the two out/],
  ['--queue-name a', /with --queue/],
  ['--queue none --queue-name a:b', /not a valid name/],
])('%s is refused', { tags: 'full' }, async (flags, pattern) => expect(await kelpie(`${SEARCH} ${flags}`)).toMatchObject(refusal(pattern)));

describe('shards', () => {
  beforeAll(async () => {
    for (const index of [1, 2]) await kelpie(`${SEARCH} --shard ${index}/2 --out s${index}`);
  });

  test('have the findings and counts of a single search, with cases that replay', async () => {
    expect(idsIn('s1')).not.toContain('partial-write/move');
    project.shell('cp -r s2 moved');
    const { code, stdout } = await kelpie('report moved s1 --out merged/whole');
    expect(code).toBe(1);
    expect(stdout).toMatch(/error: partial write in move[\s\S]*3 errors, 0 warnings in 4 requests/);
    expect(essenceOf('merged/whole')).toEqual(essenceOf('single'));
    expect(project.read('merged/whole/junit.xml')).toContain('failures="3"');
    project.shell('rm -r moved');
    const replay = project.shell(reportIn('merged/whole').findings[1]?.reproduce ?? '');
    expect(replay).toMatchObject({ code: 1, output: expect.stringContaining('neither done nor not done') });
  });

  test('pass with accepted findings, unless one is missing or unfinished', { tags: 'full' }, async () => {
    project.write({ 'tills.races.accepted.json': JSON.stringify(Object.fromEntries(idsIn('single').map((id) => [id, 'known']))) });
    onTestFinished(() => void project.shell('rm tills.races.accepted.json'));
    expect((await kelpie(`${SEARCH} --shard 1/2 --out a1`)).code).toBe(0);
    expect(idsIn('a1')).toContain('partial-write/move');
    expect((await kelpie('report a1 s2 --out accepted')).code).toBe(0);
    expect(essenceOf('accepted')).toMatchObject({ ...essenceOf('single'), verdict: 'pass' });

    expect(await kelpie('report a1')).toMatchObject({ code: 3, stdout: expect.stringContaining('shard 2/2, because its directory') });
    await kelpie(`${SEARCH} --shard 1/2 --out a1 --budget 1ms`);
    const { code, stdout } = await kelpie('report a1 s2 --json');
    expect(code).toBe(3);
    expect(JSON.parse(stdout).notTried.join()).toMatch(/in shard 1\/2, .* the budget/);
  });

  test('are refused if they do not belong together', { tags: 'full' }, async () => {
    project.write({ 'new.js': '', 'damaged/shard.json': project.read('s2/shard.json').replace('"error"', '"warning"') });
    await kelpie(`${SEARCH} --shard 2/2 --out code --budget 1ms`);
    project.shell('rm new.js');
    await kelpie(`${SEARCH} --shard 2/2 --out seed --budget 1ms --seed 1`);
    expect(await kelpie('report s1 code')).toMatchObject(refusal(/different searches: the code/));
    expect(await kelpie('report s1 seed')).toMatchObject(refusal(/--seed is 0 in one and 1 in the other/));
    expect(await kelpie('report s1 s1')).toMatchObject(refusal(/both shard 1\/2/));
    expect(await kelpie('report s1 single')).toMatchObject(refusal(/'single' has no shard.json/));
    expect(await kelpie('report s1 damaged')).toMatchObject(refusal(/is damaged/));
    expect(await kelpie('report s1 s2 --out s1')).toMatchObject(refusal(/would be overwritten/));
  });
});

test("a shard keeps a case for what its finding explains, if another shard's may replace that finding", { tags: 'full' }, async () => {
  const skewed = new UserProject({
    ...TILLS,
    'tills.js': TILLS['tills.js'].replace(
      'http.createServer',
      `const copy = async (from, to, mark) => void (await redis.set(to, mark + (await redis.get(from))));
      routes['/ticket'] = () => copy('y', 'x', 'a');
      routes['/sell'] = () => copy('x', 'y', 'b');
      // By reading the cash it meets tip, in the other shard.
      routes['/move'] = () => redis.get('cash').then(() => copy('y', 'x', 'c')).then(() => redis.get('x'));
      http.createServer`,
    ),
  });
  onTestFinished(() => skewed.remove());
  const { stdout } = await start(skewed, `${SEARCH} --shard 2/2`).ended;
  expect(stdout).toMatch(/0 warnings[\s\S]*write-skew\/move, also with ticket[\s\S]*only shard 2\/2/);
  const spare = '.kelpie-dst/races/shard-2/tills-spare-overwritten-value-move.json';
  expect(skewed.read('.kelpie-dst/races/shard-2/shard.json')).toContain(spare);
  expect((await start(skewed, `replay ${spare}`).ended).code).toBe(1);
});

describe.skipIf(!hasRedis)('a queue', () => {
  let server: RedisServer;
  let redis: Redis;
  beforeAll(async () => {
    server = await startRedis();
    redis = new Redis(server.url);
  });
  afterAll(() => {
    redis.disconnect();
    return server.kill();
  });
  const shared = (name: string): string => `${SEARCH} --queue ${server.url} --queue-name ${name}`;
  const untilBatchIsTaken = (name: string) =>
    vi.waitUntil(() => redis.llen(`kelpie-dst:${name}:active`), { interval: 5, timeout: 120_000 });

  test('gives each machine the whole report, although one dies, and refuses another search', { tags: 'full' }, async () => {
    const dying = start(project, shared('one'));
    await untilBatchIsTaken('one');
    dying.child.kill('SIGKILL');
    await Promise.all([kelpie(`${shared('one')} --out q1`), kelpie(`${shared('one').replace('workers 1', 'workers 2')} --out q2`)]);
    expect(essenceOf('q1')).toEqual(essenceOf('single'));
    expect(essenceOf('q2')).toEqual(essenceOf('single'));

    expect(await kelpie(`${shared('one')} --cold`)).toMatchObject(refusal(/has --cold false, and this command/));
    expect(await kelpie(shared('one'), { TILLS_KEY: 'other' })).toMatchObject(refusal(/behaves differently/));
  });

  test('that is lost leaves a report without a result', { tags: 'full' }, async () => {
    const { ended } = start(project, `${shared('two')} --only tip --out lost`);
    await untilBatchIsTaken('two');
    await redis.flushall();
    expect(await ended).toMatchObject(refusal(/no usable search 'two': it was deleted/));
    expect(reportIn('lost').verdict).toBe('unknown');
  });
});
