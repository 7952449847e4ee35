/** The kinds of bug that the choice of steps was tuned for. */
import { writeFully } from '../../runner/entries/index.js';
import { insist, inTurn, load, OUTSIDE, readText, SUPERVISED, type System, save, writeText } from './system.js';

const payment: System = {
  name: 'payment',
  bug: 'the idempotency key of a charge is only in memory',
  program: (hasBug) => async (sim) => {
    const charged = new Map<string, number>();
    sim.host('provider', (host) => host.handle((body) => charged.set(...(body as [string, number])).size), OUTSIDE);
    sim.host(
      'shop',
      async (host) => {
        const paid = await load<number[]>(host.disk, 'paid', []);
        const session = hasBug ? host.random.int(1e9) : 0;
        const turn = inTurn();
        host.handle((order) =>
          turn(async () => {
            if (paid.includes(order as number)) return true;
            await insist(host, 'provider', [`${session}/${order as number}`, order]);
            await save(host.disk, 'paid', [...paid, order]);
            return paid.push(order as number) > 0;
          }),
        );
      },
      SUPERVISED,
    );
    sim.always('no order is charged twice', () => new Set(charged.values()).size === charged.size);
    await sim.host('customer', async (host) => {
      for (const order of [1, 2, 3]) await insist(host, 'shop', order);
    }).finished;
  },
};

const neverSyncs: System = {
  name: 'bank',
  bug: 'a deposit is acknowledged without a sync',
  program: (hasBug) => async (sim) => {
    sim.host(
      'bank',
      async (host) => {
        let balance = await load(host.disk, 'balance', 0);
        const turn = inTurn();
        host.handle(() =>
          turn(async () => {
            await writeText(host.disk, 'balance.next', String(balance + 1));
            await host.disk.rename('balance.next', 'balance');
            if (!hasBug) await host.disk.syncDirectory('.');
            return ++balance;
          }),
        );
      },
      SUPERVISED,
    );
    await sim.host('client', async (host) => {
      for (let deposits = 1; deposits <= 5; deposits++)
        sim.assert((await insist<number>(host, 'bank', 'deposit')) >= deposits, 'a deposit is lost');
    }).finished;
  },
};

const compaction: System = {
  name: 'compaction',
  bug: 'the log is emptied before the rename of the snapshot is durable',
  program: (hasBug) => async (sim) => {
    sim.host(
      'store',
      async (host) => {
        const { disk } = host;
        const logged = [...(await readText(disk, 'log')).matchAll(/\[(\d+)]/g)].map(([, key]) => Number(key));
        const keys = new Set([...(await load<number[]>(disk, 'snapshot', [])), ...logged]);
        const log = await disk.open('log', 'write');
        let length = 0;
        const compact = async (): Promise<void> => {
          await writeText(disk, 'snapshot.next', JSON.stringify([...keys]));
          await disk.rename('snapshot.next', 'snapshot');
          if (!hasBug) await disk.syncDirectory('.');
          await log.truncate(0);
          await log.sync();
          await disk.syncDirectory('.');
          length = 0;
        };
        await compact();
        const turn = inTurn();
        host.handle((key) =>
          turn(async () => {
            const record = new TextEncoder().encode(`[${key as number}]`);
            await writeFully(log, length, record);
            await log.sync();
            length += record.length;
            if (keys.add(key as number).size % 4 === 0) await compact();
            return keys.size;
          }),
        );
      },
      SUPERVISED,
    );
    await sim.host('client', async (host) => {
      for (let key = 1; key <= 10; key++) sim.assert((await insist<number>(host, 'store', key)) >= key, 'a key is lost');
    }).finished;
  },
};

const LEASE_MS = 5_000;

const lease: System = {
  name: 'lease',
  bug: 'the storage accepts a write from the previous holder of a lease',
  program: (hasBug) => async (sim) => {
    const lock = { token: 0, untilMs: 0 };
    sim.host(
      'lock',
      (host) =>
        host.handle((body) => {
          if (body === lock.token) lock.untilMs = 0;
          if (body !== 'acquire' || sim.now() < lock.untilMs) return null;
          lock.untilMs = sim.now() + LEASE_MS;
          return ++lock.token;
        }),
      OUTSIDE,
    );
    const storage = { fence: 0, count: 0, writers: new Set<number>() };
    sim.host(
      'storage',
      (host) =>
        host.handle((body) => {
          const { token, count } = body as { token: number; count?: number };
          if (!hasBug && token < storage.fence) throw new Error('fenced');
          storage.fence = Math.max(storage.fence, token);
          if (count === undefined || storage.writers.has(token)) return storage.count;
          storage.writers.add(token);
          storage.count = count;
          return count;
        }),
      OUTSIDE,
    );
    const done = { w1: 0, w2: 0 };
    for (const name of ['w1', 'w2'] as const) {
      sim.host(name, async (host) => {
        const increment = async (): Promise<void> => {
          const askedMs = performance.now();
          const token = await host.request('lock', 'acquire');
          if (token === null) return;
          const count = Number(await host.request('storage', { token })) + 1;
          await host.sleep(10);
          // A slow network alone must not be enough for the bug.
          if (performance.now() - askedMs > LEASE_MS / 2) return;
          await host.request('storage', { token, count });
          done[name]++;
          await host.request('lock', token);
        };
        for (;;) {
          if (done[name] < 5) await increment().catch(() => undefined);
          await host.sleep(100);
        }
      });
    }
    sim.always('no increment is lost', () => storage.count === storage.writers.size);
    await sim.eventually('both workers finish', () => done.w1 >= 5 && done.w2 >= 5, { withinMs: 50_000 });
  },
};

const transfer: System = {
  name: 'transfer',
  bug: 'three statements are no transaction',
  program: (hasBug) => async (sim) => {
    const rows = new Set<string>();
    // Inserts all rows at once, and says whether the request's own session has inserted the first.
    const owners = new Map<string, number>();
    sim.host(
      'store',
      (host) =>
        host.handle((body) => {
          const { insert, session } = body as { insert: string[]; session: number };
          const [first = ''] = insert;
          if (!rows.has(first)) owners.set(first, session);
          for (const row of insert) rows.add(row);
          return owners.get(first) === session;
        }),
      OUTSIDE,
    );
    sim.host('bank', (host) => {
      const session = host.random.int(1e9);
      const turn = inTurn();
      host.handle((id) =>
        turn(async () => {
          const all = ['transfer', 'debit', 'credit'].map((table) => `${table} ${id as number}`);
          for (const insert of hasBug ? all.map((row) => [row]) : [all])
            if (!(await insist<boolean>(host, 'store', { insert, session }))) break;
          return true;
        }),
      );
    });
    await sim.host('client', async (host) => {
      for (let id = 1; id <= 4; id++) await insist(host, 'bank', id);
    }).finished;
    sim.assert(rows.size === 12, 'a transfer is half done');
  },
};

const settings: System = {
  name: 'settings',
  bug: 'a file is rewritten in place',
  program: (hasBug) => async (sim) => {
    let wasSaved = false;
    let isLost = false;
    sim.host(
      'device',
      async (host) => {
        const text = await readText(host.disk, 'settings');
        isLost ||= wasSaved && !/^\d+$/.test(text);
        await save(host.disk, 'settings', 0);
        wasSaved = true;
        for (let saves = 1; ; saves++) {
          await host.sleep(500);
          await (hasBug ? writeText(host.disk, 'settings', String(saves)) : save(host.disk, 'settings', saves));
        }
      },
      SUPERVISED,
    );
    sim.always('the settings can be read at every start', () => !isLost);
    await sim.sleep(5_000);
  },
};

export const CLASSIC: readonly System[] = [payment, neverSyncs, compaction, lease, transfer, settings];
