/** `kelpie-node` on a machine that runs out of disk space or address space. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type Child, type Compiled, compile, startProgram } from '../../src/fixtures/compiled.js';
import { freePort } from '../../src/fixtures/free-ports.js';

const MB = 1024 ** 2;
const PROGRAM = 'runner/kelpie-node.ts';
/** A node repeats a refused write for as long as its client waits. */
const REFUSED_SECONDS = 4;
const ACTORS = `
  const operations = {
    async put(ctx, keys) {
      for (const key of keys) await ctx.kv.set(String(key), 'x'.repeat(60_000 + ((key * 7_919) % 30_000)));
      return null;
    },
    has: (ctx, key) => ctx.kv.has(String(key)),
    clear: (ctx) => ctx.kv.clear().then(() => null),
  };
  const create = () => ({ initialState: () => ({}), invoke: (ctx, operation, payload) => operations[operation](ctx, payload) });
  export const actors = [{ namespace: 'shelf', create }];
`;

let compiled: Compiled;
beforeAll(async () => {
  compiled = await compile([PROGRAM]);
});
afterAll(() => compiled.remove());

let directory: string;
const children: Child[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kelpie-full-'));
  mkdirSync(join(directory, 'disk'));
});
afterEach(async () => {
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(children.splice(0).map(({ ended }) => ended));
  rmSync(directory, { recursive: true });
});

function start(program: string, ...args: readonly string[]): Child {
  const child = startProgram(program, args);
  children.push(child);
  return child;
}

/** The store and the data directory are in `disk`. */
async function configuredNode() {
  const port = await freePort();
  const listen = { host: '127.0.0.1', port: await freePort() };
  const database = { kind: 'embedded', directory: 'disk/store' };
  const file = join(directory, 'node.json');
  writeFileSync(join(directory, 'actors.mjs'), ACTORS);
  writeFileSync(file, JSON.stringify({ node: 'n1', listen, dataDirectory: 'disk/n1', database, actors: ['actors.mjs'], http: { port } }));
  const call = async (actor: string, operation: string, payload: unknown = null, waitSeconds = 30) => {
    const headers = { 'content-type': 'application/json', prefer: `wait=${waitSeconds}` };
    const sent = { method: 'POST', headers, body: JSON.stringify(payload) };
    const response = await fetch(`http://127.0.0.1:${port}/v1/actors/shelf/${actor}/${operation}`, sent);
    return { status: response.status, text: await response.text() };
  };
  return {
    command: `exec "${process.execPath}" "${compiled.path(PROGRAM)}" --config "${file}"`,
    call,
    ready: () => expect.poll(() => call('first', 'has', 0).catch(String), { timeout: 30_000 }).toMatchObject({ status: 200 }),
    /** Writes single values until one is refused. */
    async writeUntilRefused(actor: string) {
      for (let key = 0; ; key++) {
        const response = await call(actor, 'put', [key], REFUSED_SECONDS);
        if (response.status !== 200) return { written: key, ...response };
      }
    },
  };
}

/** A tmpfs in a mount namespace of its own, which ends with its processes. */
async function smallDisk(megabytes: number) {
  const inside = join(directory, 'disk');
  const holder = start(
    'unshare',
    '--mount',
    'sh',
    '-c',
    `mount -t tmpfs -o size=${megabytes}m tmpfs "${inside}" && echo mounted && exec cat`,
  );
  await holder.line('the mount', (line) => line === 'mounted');
  const outside = `/proc/${holder.process.pid}/root${inside}`;
  const run = (script: string): Child =>
    start('nsenter', `--target=${holder.process.pid}`, '--mount', 'sh', '-c', `cd "${inside}"; ${script}`);
  const freeBytes = (): number => statfsSync(outside).bavail * statfsSync(outside).bsize;
  return {
    outside,
    run,
    freeBytes,
    fill: () => appendFileSync(join(outside, 'filler'), Buffer.alloc(freeBytes())),
    free: () => rmSync(join(outside, 'filler')),
    log: () => readFileSync(join(outside, 'log'), 'utf8').split('\n').slice(0, -1),
    /** Runs a program that has `open` for the store, and `put` for one commit. */
    program(body: string): Child {
      const file = join(directory, 'program.mjs');
      const prelude = `
        import { openEmbeddedDatabase } from '${compiled.url('src/real/embedded-database.ts')}';
        import { openStore } from '${compiled.url('src/real/embedded/open-store.ts')}';
        import { Records } from '${compiled.url('src/real/embedded/records.ts')}';
        import { RealClock } from '${compiled.url('src/real/clock.ts')}';
        import { RealRandom } from '${compiled.url('src/real/random.ts')}';
        const open = () => openEmbeddedDatabase({ directory: 'store', clock: new RealClock(), random: new RealRandom() });
        const put = (database, key) => {
          const transaction = database.transaction();
          transaction.set(Buffer.from(key), Buffer.from('1'));
          return transaction.commit();
        };
      `;
      writeFileSync(file, prelude + body);
      return run(`exec "${process.execPath}" "${file}"`);
    },
  };
}

const refusals = (log: readonly string[]): string[] =>
  log.map((line) => (JSON.parse(line) as { msg: string }).msg).filter((text) => text.startsWith('the store refuses commits'));
const FULL = /the disk of the store in \S+store is full/;
/** The status is 504 if the deadline comes during the last attempt, and not between two. */
const REFUSAL = { status: expect.toBeOneOf([503, 504]), text: expect.stringMatching(FULL) };

/** Only root may mount. */
const canMount = process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status === 0;

describe.skipIf(!canMount)('on a small disk', () => {
  test('a node with 120 MB outlasts a disk that another file fills, with its log on it', { tags: 'full' }, async () => {
    const disk = await smallDisk(220);
    const node = await configuredNode();
    let running = disk.run(`${node.command} >log`);
    await node.ready();
    for (let shelf = 0; shelf < 80; shelf++) {
      const keys = Array.from({ length: 20 }, (_, i) => 20 * shelf + i);
      expect(await node.call(`s${shelf}`, 'put', keys)).toMatchObject({ status: 200 });
    }
    disk.fill();

    const { written, ...refusal } = await node.writeUntilRefused('late');
    expect(refusal).toEqual(REFUSAL);
    await Promise.all(Array.from({ length: 70 }, (_, key) => node.call(`later${key}`, 'put', [key], REFUSED_SECONDS)));
    for (let i = 0; i < 300; i++)
      expect(await node.call(`s${i % 80}`, 'has', 20 * (i % 80))).toEqual({ status: 200, text: '{"result":true}' });

    running.kill('SIGKILL');
    await running.ended;
    expect(refusals(disk.log())).toEqual([expect.stringMatching(FULL)]);
    running = disk.run(`${node.command} >>log`);
    await node.ready();
    expect(await node.call('s1', 'has', 20)).toEqual({ status: 200, text: '{"result":true}' });
    expect(await node.call('restarted', 'put', [1, 2, 3, 4], REFUSED_SECONDS)).toEqual(REFUSAL);

    // The disk stays full, but the store can use its own pages again.
    for (let shelf = 0; shelf < 40; shelf++) expect(await node.call(`s${shelf}`, 'clear')).toMatchObject({ status: 200 });
    for (let key = 0; key < 300; key++) expect(await node.call('again', 'put', [key])).toMatchObject({ status: 200 });
    expect(disk.freeBytes()).toBe(0);

    disk.free();
    for (let key = 0; key < 500; key++) expect(await node.call('last', 'put', [key])).toMatchObject({ status: 200 });
    if (written > 0) expect((await node.call('late', 'has', written - 1)).text).toBe('{"result":true}');
    expect((await node.call('late', 'has', written)).text).toBe('{"result":false}');
    running.kill('SIGTERM');
    expect(await running.ended, running.errors()).toBe(0);
  });

  test('a node refuses writes while its log still has room, and outlasts a log that has none', async () => {
    const disk = await smallDisk(24);
    const node = await configuredNode();
    const running = disk.run(`${node.command} >>log`);
    await node.ready();
    const { written, ...refusal } = await node.writeUntilRefused('a');
    expect(refusal).toEqual(REFUSAL);
    expect(written).toBeGreaterThan(80);
    expect(disk.freeBytes()).toBeGreaterThan(MB / 2);
    expect(refusals(disk.log())).toEqual([expect.stringMatching(FULL)]);
    expect(await node.call('a', 'has', 0)).toEqual({ status: 200, text: '{"result":true}' });

    // An empty log has no page with room for another line. An unknown operation logs its stack.
    truncateSync(join(disk.outside, 'log'));
    disk.fill();
    for (const operation of ['unknown', 'unheard']) expect((await node.call('a', operation)).text).toContain('actor-error');
    await expect.poll(() => running.errors()).toMatch(/^kelpie: the log of node n1 cannot be written .*ENOSPC[^\n]*\n$/);
    disk.free();
    await expect.poll(() => disk.log().join(), { timeout: 10_000 }).toContain('is not a function');
    expect(await node.call('a', 'clear')).toMatchObject({ status: 200 });
    expect(await node.call('b', 'put', [1])).toMatchObject({ status: 200 });
    running.kill('SIGTERM');
    expect(await running.ended).toBe(0);
  });

  test('clients that keep writing do not use up the space of reads and deletions', { tags: 'full' }, async () => {
    const disk = await smallDisk(24);
    const node = await configuredNode();
    disk.run(node.command);
    await node.ready();
    const actors = Array.from({ length: 20 }, (_, index) => `w${index}`);
    for (const actor of actors) await node.call(actor, 'put', [0]);
    for (let round = 0; round < 4; round++) {
      await Promise.all(actors.map((actor) => node.writeUntilRefused(actor)));
      for (const actor of actors) expect(await node.call(actor, 'has', 0)).toEqual({ status: 200, text: '{"result":true}' });
    }
    for (const actor of actors) expect(await node.call(actor, 'clear')).toMatchObject({ status: 200 });
    for (let key = 0; key < 100; key++) expect(await node.call('again', 'put', [key])).toMatchObject({ status: 200 });
  });

  test('a node serves on a large disk with only 3 MB free', { tags: 'full' }, async () => {
    const disk = await smallDisk(128);
    const node = await configuredNode();
    disk.fill();
    truncateSync(join(disk.outside, 'filler'), 125 * MB);
    disk.run(node.command);
    await node.ready();
    expect((await node.writeUntilRefused('a')).written).toBeGreaterThan(5);
    expect(await node.call('a', 'has', 0)).toEqual({ status: 200, text: '{"result":true}' });
  });

  test('a store without a reserve can be read on a full disk, and written with 2 MB free', { tags: 'full' }, async () => {
    const disk = await smallDisk(128);
    // As earlier releases have left it: the data file ends with its last page, and the lock file is sparse.
    const earlier = disk.program(`
      import { truncateSync } from 'node:fs';
      const { root, data, close } = openStore('store', 2 ** 30);
      const records = new Records(data);
      root.transactionSync(() => {
        for (let i = 0; i < 1_000; i++) records.put(Buffer.from('large' + i), Buffer.alloc(90_000));
      });
      await close();
      await open().close();
      for (const bytes of [4_096, 512_128]) truncateSync('store/lock.mdb', bytes);
    `);
    expect(await earlier.ended, earlier.errors()).toBe(0);
    disk.fill();
    const reader = disk.program(`
      const database = open();
      console.log((await database.transaction().get(Buffer.from('large7'))).length);
      await put(database, 'a').catch((error) => console.log(error.code));
      await database.close();
    `);
    expect(await reader.ended, reader.errors()).toBe(0);
    expect(reader.lines).toEqual(['90000', '1510']);
    const filler = join(disk.outside, 'filler');
    truncateSync(filler, statSync(filler).size - 2 * MB);
    const writer = disk.program(
      "const database = open(); for (let i = 0; i < 500; i++) await put(database, 'a' + i); await database.close();",
    );
    expect(await writer.ended, writer.errors()).toBe(0);
  });

  test.each([0, 8_192, 530_000])(
    'a new store with %i free bytes is an error, and opens when there is room',
    { tags: 'full' },
    async (bytes) => {
      const disk = await smallDisk(8);
      disk.fill();
      truncateSync(join(disk.outside, 'filler'), 8 * MB - bytes);
      const refused = disk.program('try { open(); } catch (error) { console.log(error.code, error.message); }');
      expect(await refused.ended).toBe(0);
      expect(refused.lines).toEqual([expect.stringMatching(/^1510 the disk of the store in store is full/)]);
      disk.free();
      const opened = disk.program("const database = open(); await put(database, 'a'); await database.close();");
      expect(await opened.ended, opened.errors()).toBe(0);
    },
  );

  test.each(['new', 'sparse'])('many snapshots need no space, with a lock file that is %s', { tags: 'full' }, async (kind) => {
    const disk = await smallDisk(64);
    if (kind === 'sparse') {
      // As earlier releases have left it.
      await disk.program('await open().close();').ended;
      for (const bytes of [4_096, 512_128]) truncateSync(join(disk.outside, 'store/lock.mdb'), bytes);
    }
    const program = disk.program(`
      import { writeFileSync } from 'node:fs';
      const database = open();
      // Leaves free pages in the store.
      const large = database.transaction();
      for (let i = 0; i < 100; i++) large.set(Buffer.from('large' + i), Buffer.alloc(90_000));
      await large.commit();
      const clearing = database.transaction();
      clearing.clearRange(Buffer.from('l'), Buffer.from('m'));
      await clearing.commit();
      for (let i = 0; i < 40; i++) await put(database, 'a');
      for (let i = 0; i < 200; i++) {
        if (i === 55) try { writeFileSync('filler', Buffer.alloc(${64 * MB})); } catch {}
        await database.transaction().getReadVersion();
        await put(database, 'a').catch(() => undefined);
      }
      console.log(await database.transaction().getReadVersion());
      await database.close();
    `);
    expect(await program.ended, program.errors()).toBe(0);
    expect(Number(program.lines[0]) - 43, 'snapshots').toBeGreaterThan(64);
  });
});

test.runIf(process.platform === 'linux')('a node serves within 32 GiB of address space', { tags: 'full' }, async () => {
  const node = await configuredNode();
  const running = start('bash', '-c', `ulimit -v ${32 * MB}; ${node.command}`);
  await running.line('serving', (line) => line.includes('"msg":"serving"'), 30_000);
  await node.ready();
  expect(await node.call('a', 'put', [1])).toMatchObject({ status: 200 });
});
