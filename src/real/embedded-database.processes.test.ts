/** The embedded store shared by several processes, some of which are killed while they work. */
// @module-tag slow
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Child, type Compiled, compile, startNode, startProgram } from '../fixtures/compiled.js';
import { type Database, transact } from '../core/ports.js';
import { RealClock } from './clock.js';
import { openEmbeddedDatabase } from './embedded-database.js';
import { RealRandom } from './random.js';

const clock = new RealClock();
const random = new RealRandom();
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined): string => (value === undefined ? '' : new TextDecoder().decode(value));

const ACCOUNTS = 6;
const START_BALANCE = 1_000;

let compiled: Compiled;
let directory: string;
let database: Database;
const children: Child[] = [];

beforeAll(async () => {
  compiled = await compile(['src/real/embedded-database.ts', 'src/real/embedded/open-store.ts', 'src/real/clock.ts', 'src/real/random.ts']);
  directory = await mkdtemp(join(tmpdir(), 'kelpie-processes-'));
  database = openEmbeddedDatabase({ directory, clock, random });
});

afterAll(async () => {
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(children.map(({ ended }) => ended));
  await database.close();
  await Promise.all([compiled.remove(), rm(directory, { recursive: true })]);
});

/** Starts a process whose program can use `database`, `transact`, `bytes` and `text`. */
function start(program: string, ...args: readonly string[]): Child {
  const child = startNode(programArgs(program, directory, ...args));
  children.push(child);
  return child;
}

function programArgs(program: string, ...args: readonly string[]): readonly string[] {
  const prelude = `
    import { openEmbeddedDatabase } from '${compiled.url('src/real/embedded-database.ts')}';
    import { RealClock } from '${compiled.url('src/real/clock.ts')}';
    import { RealRandom } from '${compiled.url('src/real/random.ts')}';
    import { transact } from '${compiled.url('src/core/ports.ts')}';
    const [directory, ...args] = process.argv.slice(1);
    const random = new RealRandom();
    const database = openEmbeddedDatabase({ directory, clock: new RealClock(), random });
    const bytes = (value) => new TextEncoder().encode(value);
    const text = (value) => (value === undefined ? '' : new TextDecoder().decode(value));
  `;
  return ['--input-type=module', '-e', prelude + program, '--', ...args];
}

/** Starts a process that takes the write lock, prints its id, and stops itself. */
async function stoppedWithLock(): Promise<Child> {
  const holder = start(`
    const { openStore } = await import('${compiled.url('src/real/embedded/open-store.ts')}');
    await transact(database, async (tx) => tx.set(bytes('holder'), bytes('1')));
    openStore(directory, 1 << 30).root.transactionSync(() => {
      console.log(process.pid);
      process.kill(process.pid, 'SIGSTOP');
    });
  `);
  await expect.poll(() => holder.lines.length, { timeout: 60_000 }).toBe(1);
  return holder;
}

describe('the embedded store with several processes', () => {
  test('loses no acknowledged write of killed processes, and keeps no partial one', async () => {
    const transfers = `
      const [name] = args;
      for (let i = 0; ; i++) {
        const from = random.int(${ACCOUNTS});
        const to = random.int(${ACCOUNTS});
        await transact(database, async (tx) => {
          const balance = async (account) => Number(text(await tx.get(bytes('account/' + account))));
          tx.set(bytes('account/' + from), bytes(String((await balance(from)) - 1)));
          tx.set(bytes('account/' + to), bytes(String((await balance(to)) + 1)));
          tx.set(bytes('done/' + name + '/' + i), bytes(from + '>' + to));
        });
        console.log(i);
      }
    `;
    await transact(database, async (tx) => {
      for (let i = 0; i < ACCOUNTS; i++) tx.set(bytes(`account/${i}`), bytes(String(START_BALANCE)));
    });
    let names = 0;
    const begin = (): { readonly name: string; readonly child: Child } => {
      const name = `p${names++}`;
      return { name, child: start(transfers, name) };
    };
    const running = [begin(), begin(), begin()];
    const all = [...running];
    for (let kill = 0; kill < 8; kill++) {
      const at = random.int(running.length);
      const victim = running[at];
      await victim?.child.line('its first commit', () => true, 60_000);
      await clock.sleep(random.int(150_000));
      victim?.child.kill('SIGKILL');
      running[at] = begin();
      all.push(running[at]);
    }
    for (const { child } of running) {
      await child.line('twenty commits', (line) => line === '19', 60_000);
      child.kill('SIGKILL');
    }
    await Promise.all(all.map(({ child }) => child.ended));

    const stored = await transact(database, async (tx) => (await tx.getRange(bytes('done/'), bytes('done0'))).items);
    const done = new Map(stored.map(({ key, value }) => [text(key), text(value)]));
    const balances = Array<number>(ACCOUNTS).fill(START_BALANCE);
    for (const transfer of done.values()) {
      const [from = -1, to = -1] = transfer.split('>').map(Number);
      balances[from] = (balances[from] ?? 0) - 1;
      balances[to] = (balances[to] ?? 0) + 1;
    }
    const now = await transact(database, async (tx) => (await tx.getRange(bytes('account/'), bytes('account0'))).items);
    expect(now.map(({ value }) => Number(text(value)))).toEqual(balances);
    let acknowledged = 0;
    for (const { name, child } of all) {
      for (const line of child.lines) {
        acknowledged++;
        expect(done.has(`done/${name}/${line}`), `commit ${line} of ${name} was acknowledged`).toBe(true);
      }
    }
    expect(acknowledged).toBeGreaterThan(50);
    expect(done.size).toBeLessThanOrEqual(acknowledged + all.length);
  });

  test('loses no acknowledged write while other processes open the store', { tags: 'full' }, async () => {
    const opening = `
      import { openStore } from '${compiled.url('src/real/embedded/open-store.ts')}';
      await database.close();
      console.log('opening');
      for (;;) await openStore(directory, 1 << 30).close();
    `;
    const openers = [start(opening), start(opening)];
    try {
      await Promise.all(openers.map((child) => child.line('its start', () => true, 60_000)));
      for (let count = 0; count < 1_000; count++) {
        await transact(database, async (tx) => {
          expect(Number(text(await tx.get(bytes('count'))))).toBe(count);
          tx.set(bytes('count'), bytes(String(count + 1)));
        });
      }
    } finally {
      for (const child of openers) child.kill('SIGKILL');
    }
  });

  test('a process opens the store again while its first handle is committing', { tags: 'full' }, async () => {
    const child = start(`
      for (let i = 0; i < 6; i++) {
        const tx = database.transaction();
        tx.set(bytes('opened'), bytes(String(i)));
        const committed = tx.commit();
        for (let turn = 0; turn < i % 3; turn++) await new Promise(setImmediate);
        for (let hop = 0; hop < 10; hop++) await null;
        // Meanwhile the writing thread takes the lock.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
        const again = openEmbeddedDatabase({ directory: directory + '/.', clock: new RealClock(), random });
        await committed;
        console.log(text(await again.transaction().get(bytes('opened'))));
        await again.close();
      }
      await database.close();
    `);
    try {
      await child.line('the last value', (line) => line === '5', 60_000);
    } finally {
      child.kill('SIGKILL');
    }
    expect(child.lines).toEqual(Array.from({ length: 6 }, (_, i) => String(i)));
  });

  test('a process that blocks its main thread during a commit holds up no other process', { tags: 'full' }, async () => {
    const blocked = start(`
      import { writeSync } from 'node:fs';
      const tx = database.transaction();
      tx.set(bytes('blocked'), bytes('committed'));
      void tx.commit();
      for (let hop = 0; hop < 10; hop++) await null;
      writeSync(1, 'blocks\\n');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    `);
    await blocked.line('the block', (line) => line === 'blocks', 60_000);
    const seen = (): Promise<string> =>
      transact(
        database,
        async (tx) => {
          tx.set(bytes('beside'), bytes('the block'));
          return text(await tx.get(bytes('blocked')));
        },
        { timeoutMicros: 20_000_000 },
      );
    await expect.poll(seen, { timeout: 20_000 }).toBe('committed');
    blocked.kill('SIGKILL');
  });

  test('a process ends by itself after its last commit', { tags: 'full' }, async () => {
    const idle = start(`void transact(database, async (tx) => tx.set(bytes('idle'), bytes('1'))).then(() => console.log('committed'));`);
    expect([await idle.ended, idle.lines]).toEqual([0, ['committed']]);
  });

  test.each([
    ['process.exit(7)', 7],
    ["throw new Error('uncaught')", 1],
  ])('%s in the middle of a commit ends the process, and others can commit', async (ending, exitCode) => {
    const hasty = start(`
      import { once } from 'node:events';
      const write = () => transact(database, async (tx) => tx.set(bytes('hasty'), bytes('1')));
      await write();
      console.log('ready');
      await once(process.stdin, 'data');
      void write();
      setTimeout(() => { console.log('ending'); ${ending}; }, 200);
    `);
    onTestFinished(() => hasty.kill('SIGKILL'));
    await hasty.line('its first commit', (line) => line === 'ready', 60_000);
    // It keeps the second commit from finishing before the end.
    const holder = await stoppedWithLock();
    hasty.process.stdin.write('go\n');
    await hasty.line('its end', (line) => line === 'ending', 60_000);
    await clock.sleep(200_000);
    holder.kill('SIGKILL');
    await expect.poll(() => hasty.process.exitCode, { timeout: 20_000 }).toBe(exitCode);
    await transact(database, async (tx) => tx.set(bytes('after'), bytes('the end')));
  });

  // Closing any descriptor of a file drops all POSIX locks of the process on it. The next process would then reset LMDB's lock table.
  test.runIf(process.platform === 'linux')(
    'a process keeps its lock on the store when it closes a second handle',
    { tags: 'full' },
    async () => {
      await openEmbeddedDatabase({ directory, clock, random }).close();
      const { ino } = await stat(join(directory, 'lock.mdb'));
      expect(await readFile('/proc/locks', 'utf8')).toMatch(new RegExp(`READ +${process.pid} \\S+:${ino} 0 0`));
    },
  );

  test('a commit in one process fires a watch in another, whose next transaction reads it', { tags: 'full' }, async () => {
    const other = start(`
      console.log('ready');
      process.stdin.once('data', async () => {
        await transact(database, async (tx) => tx.set(bytes('watched'), bytes('changed')));
        console.log('committed');
      });
    `);
    await other.line('the start', (line) => line === 'ready');
    const tx = database.transaction();
    const watch = tx.watch(bytes('watched'));
    await tx.commit();
    other.process.stdin.write('go\n');
    await other.line('the commit', (line) => line === 'committed');
    expect(text(await database.transaction().get(bytes('watched')))).toBe('changed');
    await expect(Promise.race([watch.changed.then(() => 'fired'), clock.sleep(2_000_000).then(() => 'silent')])).resolves.toBe('fired');
  });

  test('a conflict with another process is detected', { tags: 'full' }, async () => {
    const tx = database.transaction();
    await tx.getRange(bytes('range/'), bytes('range0'));
    const other = start(`
      await transact(database, async (tx) => tx.set(bytes('range/inserted'), bytes('1')));
      console.log('committed');
    `);
    await other.line('the commit', (line) => line === 'committed');
    tx.set(bytes('mine'), bytes('1'));
    await expect(tx.commit()).rejects.toMatchObject({ code: 1020 });
  });

  test('a process killed with the write lock releases it, and its writes are gone', { tags: 'full' }, async () => {
    const holder = startNode([
      '--input-type=module',
      '-e',
      `
        import { writeSync } from 'node:fs';
        import { open } from 'lmdb';
        const root = open({ path: process.argv[1], noSubdir: false, pageSize: 8192, maxDbs: 3, overlappingSync: false });
        const store = root.openDB({ name: 'data', keyEncoding: 'binary', encoding: 'binary' });
        root.transactionSync(() => {
          store.putSync(Buffer.from([1, 104, 97, 108, 102]), Buffer.from('half done'));
          writeSync(1, 'inside\\n');
          for (;;);
        });
      `,
      '--',
      directory,
    ]);
    children.push(holder);
    await holder.line('the lock', (line) => line === 'inside');
    const tx = database.transaction();
    tx.set(bytes('after'), bytes('the kill'));
    const committed = tx.commit().then(() => 'committed');
    expect(await Promise.race([committed, clock.sleep(100_000).then(() => 'waiting')])).toBe('waiting');
    holder.kill('SIGKILL');
    expect(await committed).toBe('committed');
    expect(await database.transaction().get(bytes('half'))).toBeUndefined();
    expect(text(await database.transaction().get(bytes('after')))).toBe('the kill');
  });

  test('a full disk fails whole commits, ends no process, and loses nothing acknowledged', { tags: 'full' }, async () => {
    const full = await mkdtemp(join(tmpdir(), 'kelpie-full-'));
    const program = `
      let refused = 0;
      let acknowledged = 0;
      for (let i = 0; i < 60 && refused < 3; i++) {
        const tx = database.transaction();
        tx.set(bytes('small/' + i), bytes('1'));
        tx.set(bytes('large/' + i), new Uint8Array(90_000));
        await tx.commit().then(() => acknowledged++, (error) => {
          if (![1021, 1510].includes(error.code)) throw error;
          refused++;
        });
      }
      const count = async (name) => (await database.transaction().getRange(bytes(name + '/'), bytes(name + '0'))).items.length;
      console.log(JSON.stringify({ refused, acknowledged, small: await count('small'), large: await count('large') }));
      await database.close();
    `;
    // Files may not grow beyond two megabytes. The signal is ignored, so that the write fails instead.
    const limited = 'trap "" XFSZ; ulimit -f 2048; exec "$0" "$@"';
    const child = startProgram('bash', ['-c', limited, process.execPath, ...programArgs(program, full)]);
    children.push(child);
    const line = await child.line('the counts', (text) => text.startsWith('{'), 20_000);
    expect(await child.ended, child.errors()).toBe(0);
    const { refused, acknowledged, small, large } = JSON.parse(line) as Record<string, number>;
    expect(refused).toBe(3);
    expect(acknowledged).toBeGreaterThan(5);
    expect([small, large]).toEqual([acknowledged, acknowledged]);
    const reopened = openEmbeddedDatabase({ directory: full, clock, random });
    expect((await reopened.transaction().getRange(bytes('large/'), bytes('large0'))).items.length).toBe(acknowledged);
    await reopened.close();
    await rm(full, { recursive: true });
  });
});

test('a commit that waits for another process names it', { tags: 'full' }, async () => {
  const holder = await stoppedWithLock();
  const write = (timeoutMicros: number) => transact(database, async (tx) => tx.set(bytes('other'), bytes('1')), { timeoutMicros });
  await expect(write(4_000_000)).rejects.toThrow(`waiting for process ${holder.lines[0]}, which holds its write lock`);
  holder.kill('SIGCONT');
  await write(60_000_000);
});
