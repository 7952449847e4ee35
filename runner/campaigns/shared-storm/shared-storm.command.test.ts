/** Storms that several processes share through a real Redis server, like several machines. */
// @module-tag slow
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { StormReport } from '../../../reports/storm-report.js';
import { freePort } from '../../../src/fixtures/free-ports.js';
import { hasRedis, type RedisServer, startRedis } from '../../../src/fixtures/redis-server.js';
import type { SeedResult } from '../storm/seed-result.js';
import { bin } from '../../fixtures/built.js';
import { counterProject } from '../../fixtures/counter-project.js';
import { SHORT_LIVED } from '../../fixtures/short-lived.js';

/** So many that a test can stop the storm after its first results. */
const SEEDS = 320;
/** Half of the runs fail. */
const STORM = ['storm', '--bug', 'no-sync', '--seeds', String(SEEDS), '--workers', '1', '--json'];
/** Without shrinking, which takes time. */
const PLAIN = [...STORM, '--no-shrink'];
/** Redis can answer within a millisecond, so a budget of 1 ms may let a batch begin. */
const NO_TIME = ['--budget', '1us'];
const LOOK_EVERY_MS = 20;

const folder = counterProject().directory;

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
}

function start(...args: readonly string[]): Running {
  // Its own process group, so that its child processes can be ended with it.
  const child = spawn(process.execPath, [...SHORT_LIVED, bin, ...args], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const output = { stdout: '', stderr: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
  const ended = new Promise<Ended>((resolve) => child.on('close', (code) => resolve({ code, ...output })));
  return { child, ended };
}

const kelpie = (...args: readonly string[]): Promise<Ended> => start(...args).ended;
const signal = ({ child }: Running, name: NodeJS.Signals) => process.kill(-(child.pid as number), name); // it is running

const reportOf = ({ stdout }: Ended): StormReport => JSON.parse(stdout) as StormReport;
/** The fields that must be equal on every machine. */
const bare = (report: StormReport) => ({ ...report, machines: null, wallMs: 0, seedsPerSecond: 0 });
const positionsIn = (out: string): number[] =>
  existsSync(join(folder, out, 'results.jsonl'))
    ? readFileSync(join(folder, out, 'results.jsonl'), 'utf8')
        .split('\n')
        .slice(0, -1)
        .flatMap((line) => (JSON.parse(line) as { readonly results: SeedResult[] }).results.map(({ position }) => position))
    : [];
const everyPosition = Array.from({ length: SEEDS }, (_, position) => position);

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
}

/** The name shows why the tests are skipped. */
const NAME = hasRedis ? 'with a redis-server' : 'SKIPPED, since no redis-server can be started here (Debian: apt install redis-server)';

describe.skipIf(!hasRedis)(NAME, () => {
  let server: RedisServer;
  let ofOneMachine: Promise<StormReport> | undefined;
  /** The same storm without a queue. */
  const local = (): Promise<StormReport> => (ofOneMachine ??= kelpie(...STORM).then(reportOf));
  beforeEach(async () => {
    server = await startRedis();
  });
  afterEach(async () => {
    for (const one of lookers.splice(0)) one.disconnect();
    await server.kill();
  });
  const lookers: Redis[] = [];
  /** A client that reads the content of the server. */
  function looking(): Redis {
    const redis = new Redis(server.url);
    lookers.push(redis);
    return redis;
  }

  test('two processes share one storm, and each gives the complete report; each failure is shrunk once', {
    tags: 'full',
  }, async () => {
    const shared = [...STORM, '--queue', server.url];
    const ended = await Promise.all(['first', 'second'].map((out) => kelpie(...shared, '--out', out)));
    for (const { code, stderr } of ended) expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
    for (const one of ended) expect(bare(reportOf(one))).toEqual(bare(await local()));
    const [machines, others] = ended.map((one) => reportOf(one).machines);
    expect(others).toEqual(machines);
    expect(machines?.map(({ runs }) => runs).reduce((sum, runs) => sum + runs, 0)).toBe(SEEDS);
    for (const out of ['first', 'second']) expect(positionsIn(out).sort((a, b) => a - b)).toEqual(everyPosition);
    const small = ['first', 'second'].flatMap((out) =>
      readdirSync(join(folder, out, 'failures')).filter((name) => name.endsWith('.min.json')),
    );
    expect(small.length).toBe((await local()).failures.flatMap(({ causes = [null] }) => causes).length);

    const before = readFileSync(join(folder, 'first', 'report.json'), 'utf8');
    expect((await kelpie('report', 'first', '--json')).stdout).toBe(before);

    // A machine that resumes keeps the cases that it has shrunk, even if it now writes their commands differently.
    const shrunkIn = (out: string) => readdirSync(join(folder, out, 'failures')).filter((name) => name.endsWith('.min.json'));
    const owner = shrunkIn('first').length > 0 ? 'first' : 'second';
    const own = shrunkIn(owner);
    for (const name of own) {
      const path = join(folder, owner, 'failures', name.replace('.min.json', '.json'));
      const saved = JSON.parse(readFileSync(path, 'utf8'));
      writeFileSync(path, JSON.stringify({ ...saved, reproduce: `cd elsewhere && ${saved.reproduce}` }));
    }
    await kelpie(...shared, '--out', owner, '--resume');
    expect(shrunkIn(owner)).toEqual(own);

    // A late machine gets all results, and has nothing to run.
    const late = await kelpie(...shared);
    expect(late.code).toBe(1);
    expect(bare(reportOf(late))).toEqual(bare(await local()));
    expect(reportOf(late)).toMatchObject({ machines, seedsPerSecond: 0 });

    const redis = looking();
    const keys = await redis.keys('*');
    expect(keys.length).toBeGreaterThan(4);
    for (const key of keys) {
      expect(key).toMatch(/^kelpie-dst:storm:/);
      // -1 means no expiry; -2 means that the key has expired already.
      const leftMs = await redis.pttl(key);
      expect({ key, ends: leftMs !== -1 && leftMs <= 7 * 24 * 60 * 60 * 1_000 }).toEqual({ key, ends: true });
    }
  });

  test('when a machine is killed, another one takes its batch, and each seed counts once', { tags: 'full' }, async () => {
    const dying = start(...PLAIN, '--queue', server.url, '--out', 'dying');
    const redis = looking();
    await until(async () => (await redis.llen('kelpie-dst:storm:results')) > 0);
    signal(dying, 'SIGKILL');
    await dying.ended;
    expect(positionsIn('dying').length).toBeLessThan(SEEDS);
    const heir = await kelpie(...PLAIN, '--queue', server.url, '--out', 'heir');
    expect(bare(reportOf(heir))).toEqual(bare(await local()));
    expect(positionsIn('heir').sort((a, b) => a - b)).toEqual(everyPosition);
    const runs = reportOf(heir).machines?.map((one) => one.runs) ?? [];
    expect(runs.reduce((sum, one) => sum + one, 0)).toBe(SEEDS);
    expect(runs.length).toBe(2);
  });

  test('Ctrl-C gives the batch back at once, and reports the results so far', { tags: 'full' }, async () => {
    const leaving = start(...PLAIN, '--queue', server.url, '--out', 'leaving');
    await until(() => positionsIn('leaving').length > 0);
    signal(leaving, 'SIGINT');
    const left = await leaving.ended;
    expect(left.code).toBe(130);
    expect(reportOf(left)).toMatchObject({ stopped: 'interrupted' });
    expect(reportOf(left).seeds).toBe(positionsIn('leaving').length);
    const redis = looking();
    expect(await redis.llen('kelpie-dst:storm:active')).toBe(0);
    const [over, whole] = [
      await kelpie(...PLAIN, '--queue', server.url, ...NO_TIME),
      await kelpie(...PLAIN, '--queue', server.url, '--out', 'leaving', '--resume'),
    ];
    expect(reportOf(over)).toMatchObject({ stopped: 'budget', seeds: reportOf(left).seeds });
    expect(bare(reportOf(whole))).toEqual(bare(await local()));
    expect(positionsIn('leaving').sort((a, b) => a - b)).toEqual(everyPosition);
  });

  test('a storm whose budget ends before any run is undecided', { tags: 'full' }, async () => {
    const empty = await kelpie(...PLAIN, '--queue', server.url, ...NO_TIME);
    expect([empty.code, reportOf(empty).seeds]).toEqual([3, 0]);
  });

  test('the first failure ends the storm on all machines if one has --fail-fast', async () => {
    const storm = ['storm', '--bug', 'no-sync', '--seeds', '96', '--workers', '1', '--json', '--no-shrink', '--queue', server.url];
    const fast = await kelpie(...storm, '--fail-fast');
    expect(fast.code).toBe(1);
    expect(reportOf(fast).stopped).toBe('fail-fast');
    const other = await kelpie(...storm);
    expect(bare(reportOf(other))).toEqual(bare(reportOf(fast)));
  });

  test('losing the server ends with exit code 2 and without its password; the results are kept, and sent to the next server', {
    tags: 'full',
  }, async () => {
    await server.kill();
    server = await startRedis(['--requirepass', 's3cret'], server.port);
    const storm = [...PLAIN, '--queue', `redis://:s3cret@127.0.0.1:${server.port}`, '--out', 'kept'];
    const going = start(...storm);
    await until(() => positionsIn('kept').length > 0);
    await server.kill();
    const { code, stdout, stderr } = await going.ended;
    expect(code).toBe(2);
    expect(stderr).toContain(`the Redis server at redis://:***@127.0.0.1:${server.port} failed: `);
    expect(stderr).toContain('--resume');
    expect(stderr).not.toContain('s3cret');
    const report = JSON.parse(stdout) as StormReport;
    expect(report.stopped).toBe('queue-lost');
    expect(report.seeds).toBe(positionsIn('kept').length);
    expect(JSON.parse(readFileSync(join(folder, 'kept', 'report.json'), 'utf8'))).toEqual(report);

    server = await startRedis(['--requirepass', 's3cret'], server.port);
    const resumed = await kelpie(...storm, '--resume');
    expect(bare(reportOf(resumed))).toEqual(bare(await local()));
    expect(positionsIn('kept').sort((a, b) => a - b)).toEqual(everyPosition);
    // The new server has all results too.
    const other = await kelpie(...PLAIN, '--queue', `redis://:s3cret@127.0.0.1:${server.port}`);
    expect(bare(reportOf(other))).toEqual(bare(await local()));
  });

  test('a storm that was deleted is reported', { tags: 'full' }, async () => {
    const going = start(...PLAIN, '--queue', server.url, '--out', 'emptied');
    await until(() => positionsIn('emptied').length > 0);
    const redis = looking();
    await redis.flushall();
    const { code, stderr } = await going.ended;
    expect({ code, stderr }).toEqual({
      code: 2,
      stderr: expect.stringContaining("has no usable storm 'storm': it was deleted") as string,
    });
    expect(positionsIn('emptied').length).toBeGreaterThan(0);
  });

  test('rejects another storm, other code and other data, and does not change them', { tags: 'full' }, async () => {
    const redis = looking();
    const rejected = async (says: string, ...args: readonly string[]): Promise<void> => {
      const before = await redis.keys('*');
      const { code, stdout, stderr } = await kelpie('storm', '--queue', server.url, ...args);
      expect({ code, stdout, stderr }).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(says) as string });
      expect((await redis.keys('*')).sort()).toEqual(before.sort());
    };
    expect((await kelpie('storm', '--seeds', '2', '--queue', server.url)).code).toBe(0);
    // A temporary key of BullMQ.
    await redis.del('kelpie-dst:storm:stalled-check');
    await rejected('has seeds 2, and this command on', '--seeds', '3');
    await rejected('has bug null, and this command on', '--seeds', '2', '--bug', 'no-sync');
    const header = JSON.parse((await redis.get('kelpie-dst:storm:storm')) ?? '') as Record<string, unknown>;
    await redis.set('kelpie-dst:storm:storm', JSON.stringify({ ...header, code: '0123456789abcdef' }));
    await rejected('has code 0123456789abcdef, and this command on', '--seeds', '2');
    await redis.set('kelpie-dst:storm:storm', JSON.stringify({ ...header, release: '0.0.9' }));
    await rejected('has version 0.0.9, and this command on', '--seeds', '2');
    await redis.set('kelpie-dst:other:storm', 'hello');
    await rejected("the key 'kelpie-dst:other:storm' is not the header of a storm", '--queue-name', 'other');
    await redis.hset('kelpie-dst:third:storm', 'a', 'b');
    await rejected('its keys have other data', '--queue-name', 'third');
  });

  test('rejects a database that the server lacks', { tags: 'full' }, async () => {
    const { code, stderr } = await kelpie(...PLAIN, '--queue', `redis://127.0.0.1:${server.port}/99`);
    expect([code, stderr]).toEqual([2, expect.stringContaining('change or remove the database number')]);
  });

  test('explains a wrong password', { tags: 'full' }, async () => {
    await server.kill();
    server = await startRedis(['--requirepass', 's3cret']);
    const { code, stderr } = await kelpie(...PLAIN, '--queue', `redis://:wr0ng@127.0.0.1:${server.port}`);
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /the Redis server at redis:\/\/:\*\*\*@127.0.0.1:\d+ cannot be used: .*WRONGPASS.*; check user and password in the address/,
    );
    expect(stderr).not.toContain('wr0ng');
    expect((await kelpie(...PLAIN, '--queue', server.url)).stderr).toMatch(/cannot be used: .*NOAUTH/);
  });
});

describe('without an answer', () => {
  let connections = 0;
  const silent = createServer((socket) => {
    connections++;
    socket.resume();
  });
  let address = '';
  beforeAll(async () => {
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  });
  afterAll(() => new Promise((resolve) => silent.close(resolve)));

  test.each<readonly [readonly string[], string]>([
    [['--queue', 'ADDRESS'], '--queue has no valid address'],
    [['--queue', 'http://ADDRESS'], 'begins with http:, which is not Redis'],
    [['--queue', 'redis://ADDRESS', '--shard', '1/2'], '--shard'],
    [['--queue', 'redis://ADDRESS', '--queue-name', 'a:b'], "--queue-name 'a:b' is not a valid name"],
    [['--queue-name', 'a'], '--queue'],
  ])('rejects %j before it connects', { tags: 'full' }, async (args, says) => {
    const before = connections;
    const { code, stdout, stderr } = await kelpie('storm', ...args.map((arg) => arg.replace('ADDRESS', address)));
    expect({ code, stdout, stderr }).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(says) as string });
    expect(connections).toBe(before);
  });

  test('a server that does not answer is reported', { tags: 'full' }, async () => {
    const { code, stderr } = await kelpie(...PLAIN, '--queue', `redis://${address}`);
    expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('no response within 5 s') as string });
    expect(connections).toBeGreaterThan(0);
  });
});

test('an address without a server is reported, and leaves no folder of a storm', { tags: 'full' }, async () => {
  const port = await freePort();
  const { code, stderr } = await kelpie(...PLAIN, '--queue', `redis://127.0.0.1:${port}`, '--out', 'nobody');
  expect(code).toBe(2);
  expect(stderr).toContain(`the Redis server at redis://127.0.0.1:${port} cannot be used: connect ECONNREFUSED`);
  expect(existsSync(join(folder, 'nobody'))).toBe(false);
});
