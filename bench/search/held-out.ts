/** Systems that were written after the choice of steps was tuned. Do not tune it to them: replace one that has influenced a change. */
import { insist, inTurn, load, OUTSIDE, SUPERVISED, type System, save } from './system.js';

const outbox: System = {
  name: 'outbox',
  bug: 'an event is marked as published before it is sent',
  program: (hasBug) => async (sim) => {
    const published = new Set<number>();
    sim.host('broker', (host) => host.handle((order) => published.add(order as number).size), OUTSIDE);
    sim.host(
      'orders',
      async (host) => {
        const state = await load(host.disk, 'state', { stored: 0, sent: 0 });
        const turn = inTurn();
        const update = (change: Partial<typeof state>): Promise<unknown> =>
          turn(async () => {
            const next = { ...state, ...change };
            next.stored = Math.max(next.stored, state.stored);
            await save(host.disk, 'state', next);
            Object.assign(state, next);
          });
        host.handle((order) => update({ stored: order as number }).then(() => true));
        for (;;) {
          await host.sleep(100);
          const next = state.sent + 1;
          if (next > state.stored) continue;
          if (hasBug) await update({ sent: next });
          await insist(host, 'broker', next);
          if (!hasBug) await update({ sent: next });
        }
      },
      SUPERVISED,
    );
    await sim.host('client', async (host) => {
      for (const order of [1, 2, 3]) await insist(host, 'orders', order);
    }).finished;
    await sim.eventually('every order is published', () => published.size === 3, { withinMs: 20_000 });
  },
};

const twoPhase: System = {
  name: 'two-phase',
  bug: 'the coordinator announces a commit before it has stored it',
  program: (hasBug) => async (sim) => {
    const outcomes = new Map<number, Set<string>>();
    for (const name of ['left', 'right']) {
      sim.host(
        name,
        (host) =>
          host.handle((body) => {
            const { type, id } = body as { type: string; id: number };
            if (type !== 'prepare') outcomes.set(id, (outcomes.get(id) ?? new Set<string>()).add(type));
            return true;
          }),
        OUTSIDE,
      );
    }
    sim.host(
      'coordinator',
      async (host) => {
        const log = await load<Record<number, string>>(host.disk, 'log', {});
        const tell = async (type: string, id: number): Promise<void> => {
          for (const to of ['left', 'right']) await insist(host, to, { type, id });
        };
        const record = (id: number, type: string): Promise<void> => save(host.disk, 'log', Object.assign(log, { [id]: type }));
        const turn = inTurn();
        host.handle((body) =>
          turn(async () => {
            const id = body as number;
            if (log[id] === undefined) {
              await record(id, 'begun');
              await tell('prepare', id);
              if (hasBug) await tell('commit', id);
              await record(id, 'commit');
            } else if (log[id] === 'begun') await record(id, 'abort');
            await tell(log[id] ?? '', id);
            return true;
          }),
        );
      },
      SUPERVISED,
    );
    sim.always('a transaction has one outcome', () => [...outcomes.values()].every(({ size }) => size === 1));
    await sim.host('client', async (host) => {
      for (const id of [1, 2, 3]) await insist(host, 'coordinator', id);
    }).finished;
  },
};

const recovery: System = {
  name: 'recovery',
  bug: 'recovery clears the journal before it has stored the result, so it takes two crashes',
  seedsMax: 500,
  program: (hasBug) => async (sim) => {
    sim.host(
      'counter',
      async (host) => {
        const { disk } = host;
        let count = Math.max(await load(disk, 'table', 0), await load(disk, 'journal', 0));
        if (hasBug) await save(disk, 'journal', 0);
        await save(disk, 'table', count);
        if (!hasBug) await save(disk, 'journal', 0);
        const turn = inTurn();
        host.handle(() => turn(() => save(disk, 'journal', count + 1).then(() => ++count)));
      },
      SUPERVISED,
    );
    await sim.host('client', async (host) => {
      for (let count = 1; count <= 6; count++) sim.assert((await insist<number>(host, 'counter', 'add')) >= count, 'an increment is lost');
    }).finished;
  },
};

const VISIBILITY_MS = 3_000;

const queue: System = {
  name: 'queue',
  bug: 'a worker whose job was given to another one still applies it',
  program: (hasBug) => async (sim) => {
    const jobs = [1, 2, 3, 4].map((id) => ({ id, attempt: 0, hiddenUntilMs: 0, appliedBy: new Set<number>() }));
    sim.host(
      'queue',
      (host) =>
        host.handle((body) => {
          if (body === 'take') {
            const job = jobs.find(({ hiddenUntilMs, appliedBy }) => appliedBy.size === 0 && hiddenUntilMs <= sim.now());
            if (job === undefined) return null;
            job.hiddenUntilMs = sim.now() + VISIBILITY_MS;
            return { id: job.id, attempt: ++job.attempt };
          }
          const { id, attempt } = body as { id: number; attempt: number };
          const job = jobs[id - 1];
          if (hasBug || job?.attempt === attempt) job?.appliedBy.add(attempt);
          return true;
        }),
      OUTSIDE,
    );
    for (const name of ['w1', 'w2']) {
      sim.host(name, async (host) => {
        for (;;) {
          const job = await host.request('queue', 'take').catch(() => null);
          await host.sleep(job === null ? 250 : 50);
          if (job !== null) await host.request('queue', job).catch(() => undefined);
        }
      });
    }
    sim.always('a job is applied once', () => jobs.every(({ appliedBy }) => appliedBy.size <= 1));
    await sim.eventually('all jobs are applied', () => jobs.every(({ appliedBy }) => appliedBy.size > 0), { withinMs: 30_000 });
    await sim.sleep(5_000);
  },
};

const replica: System = {
  name: 'replica',
  bug: 'a primary whose backup does not answer acknowledges the write anyway',
  program: (hasBug) => async (sim) => {
    const copied = new Set<number>();
    sim.host(
      'backup',
      async (host) => {
        const keys = await load<number[]>(host.disk, 'keys', []);
        const turn = inTurn();
        host.handle((key) =>
          turn(async () => {
            keys.push(key as number);
            await save(host.disk, 'keys', keys);
            return copied.add(key as number).size;
          }),
        );
      },
      SUPERVISED,
    );
    sim.host('primary', (host) =>
      host.handle(async (key) => {
        for (let attempts = 0; attempts < 4; attempts++) {
          if (
            await host.request('backup', key, { timeoutMs: 1_000 }).then(
              () => true,
              () => host.sleep(1_000).then(() => false),
            )
          )
            return true;
        }
        if (hasBug) return true;
        throw new Error('the backup does not answer');
      }),
    );
    await sim.host('client', async (host) => {
      for (let key = 1; key <= 5; key++) {
        const isWritten = await host.request('primary', key, { timeoutMs: 10_000 }).catch(() => false);
        sim.assert(isWritten === false || copied.has(key), 'an acknowledged write has no copy');
      }
    }).finished;
  },
};

export const HELD_OUT: readonly System[] = [outbox, twoPhase, recovery, queue, replica];
