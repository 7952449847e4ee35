/** Each guarantee on a small store that keeps it, and on stores that break it in one way. The stores are in the clients' shared memory. */
import { expect, test } from 'vitest';
import { draw, simulate } from '../../../runner/entries/library.js';
import type { Run } from '../../core/run.js';
import { OperationFailed } from '../sim.js';
import { type Simulation, simulation } from '../simulation.js';
import { workload } from './workload.js';
import type { TransactionStep, WorkloadClient, WorkloadOperations, WorkloadOptions } from './workload-types.js';

const SEEDS = 6;
const nodes = ['a', 'b'];

async function runsOf(scenario: Simulation, seeds = SEEDS): Promise<Run[]> {
  await scenario.prepare?.();
  const runs: Run[] = [];
  for (let seed = 0; seed < seeds && runs.every(({ verdict }) => verdict === 'pass'); seed++) {
    runs.push((await simulate(draw(seed, scenario), { scenario })).run);
  }
  return runs;
}

async function outcomeOf(scenario: Simulation, seeds = SEEDS): Promise<string> {
  const run = (await runsOf(scenario, seeds)).at(-1);
  return run?.verdict === 'pass' ? 'pass' : (run?.violations[0]?.seen ?? run?.reason ?? '');
}

/** An update that takes time. Some are rejected, and some lose their request or their response. */
async function unreliably<T>({ host }: WorkloadClient, effect: () => Promise<T> | T): Promise<T> {
  await host.sleep(host.random.int(30));
  const fate = host.random.int(12);
  if (fate === 0) throw new OperationFailed('rejected');
  if (fate === 1) throw new Error('request lost');
  const result = await effect();
  return fate === 2 ? new Promise(() => {}) : result;
}

/** The other guarantees have systems with hosts of their own, in coordination.test.ts. */
type GuaranteeName = Exclude<keyof WorkloadOperations, 'lock' | 'jobs' | 'rate-limit' | 'unique-ids'>;

const STORES: { readonly [Name in GuaranteeName]: (bug: string) => WorkloadOperations[Name] } = {
  register(bug) {
    const values = new Map<string, number>();
    const place = (key: string, { node }: WorkloadClient): string => (bug === 'split' ? node + key : key);
    return {
      read: async (key, client) => values.get(place(key, client)) ?? null,
      write: (key, value, client) => unreliably(client, () => values.set(place(key, client), value)),
      async cas(key, expected, value, client) {
        if (bug === 'no cas') throw new Error('not implemented');
        return unreliably(
          client,
          () => (bug === 'blind' || values.get(place(key, client)) === expected) && !!values.set(place(key, client), value),
        );
      },
    };
  },
  'list-append'(bug) {
    let lists: Readonly<Record<string, readonly number[]>> = {};
    return {
      transact: (steps, client) =>
        unreliably(client, async () => {
          if (bug === 'no transactions' && steps.length > 1) throw new OperationFailed('one step only');
          if (bug === 'read only' && steps.some(([f]) => f === 'append')) throw new OperationFailed('read only');
          const own = { ...lists };
          if (bug === 'snapshot') await client.host.sleep(50);
          if (steps.some(([f, key]) => f === 'append' && own[key] !== lists[key])) throw new OperationFailed('conflict');
          return steps.map((step): TransactionStep => {
            const [f, key, value] = step;
            if (f === 'r') return [f, key, own[key] ?? null];
            own[key] = [...(own[key] ?? []), value];
            if (bug !== 'drops' || value !== 3) lists = { ...lists, [key]: own[key] };
            return step;
          });
        }),
    };
  },
  bank(bug) {
    const balances: Record<string, number> = {};
    const add = (account: string, amount: number): void => void (balances[account] = (balances[account] ?? 0) + amount);
    return {
      open: async (account, balance) => (balances[account] = balance),
      transfer: (from, to, amount, client) =>
        unreliably(client, async () => {
          if ((balances[from] ?? 0) < amount && bug !== 'overdraws') return false;
          if (bug === 'drops') return true;
          add(from, -amount);
          if (bug === 'torn') await client.host.sleep(500);
          add(to, amount);
          return true;
        }),
      read: async () => ({ ...balances }),
    };
  },
  counter(bug) {
    let count = 0;
    return {
      async add(amount, client) {
        await unreliably(client, () => (count += bug === 'twice' ? 2 * amount : bug === 'drops' ? 0 : amount));
      },
      read: async ({ host }) => (bug === 'stale' && host.name !== 'final-client' ? 0 : count),
    };
  },
  set(bug) {
    const members = new Set<number>();
    return {
      add: (value, client) =>
        unreliably(client, () => {
          members.add(value);
          if (bug === 'aborted' && value % 2 === 0) throw new OperationFailed('but it was stored');
        }),
      async read({ node, host }) {
        if (bug === 'strings') return [...members].map(String) as never;
        return [...members].filter(
          (value) => !(bug === 'drops' && node === 'b' && value < 4) && !(bug === 'stale' && host.name === 'client-1'),
        );
      },
    };
  },
  queue(bug) {
    const visibleAt = new Map<number, number>();
    return {
      enqueue: (value, client) => unreliably(client, () => visibleAt.set(value, 0)),
      dequeue: (client) =>
        unreliably(client, () => {
          const [value = null] = [...visibleAt].find(([, at]) => at <= Date.now()) ?? [];
          if (value !== null) visibleAt.set(value, bug === 'at most once' ? Number.POSITIVE_INFINITY : Date.now() + 10_000);
          return value;
        }),
      acknowledge: (value, client) => unreliably(client, () => visibleAt.delete(value)),
    };
  },
  broadcast(bug) {
    const sent: (readonly [number, string])[] = [];
    const arrives = (value: number, from: string, to: string): boolean =>
      bug === 'deaf' ? from === to || to === 'a' : bug !== 'lossy' || value % 3 !== 0;
    return {
      broadcast: (value, client) => unreliably(client, () => sent.push([value, client.node])),
      read: async ({ node }) => sent.flatMap(([value, from]) => (arrives(value, from, node) ? [value] : [])),
    };
  },
  convergence(bug) {
    const latest: Record<string, number> = { a: 0, b: 0 };
    return {
      update: (value, client) =>
        unreliably(client, () => {
          if (bug === 'rejects') throw new OperationFailed('read only');
          for (const node of bug === 'local' ? [client.node] : bug === 'drops' ? [] : nodes) latest[node] = value;
        }),
      read: async ({ node }) => (bug === 'map' ? (new Map() as never) : { latest: latest[node] ?? null }),
    };
  },
  once(bug) {
    const effects: number[] = [];
    return {
      request: (id, client) => unreliably(client, () => (bug === 'twice' || !effects.includes(id)) && effects.push(id)),
      read: async () => effects,
    };
  },
};

const distinctIds = new Set<number>();

const onStore = <Name extends GuaranteeName>(guarantee: Name, bug: string, options: Partial<WorkloadOptions> = {}): Simulation =>
  workload('store', { faults: 'none', mayThrow: true, ...options, guarantee }, () => ({ nodes, ...STORES[guarantee](bug) }));

test.each(Object.keys(STORES) as GuaranteeName[])('a correct %s passes, with operations that are ok, failed and unknown', async (name) => {
  const runs = await runsOf(onStore(name, ''));
  expect(runs.map(({ verdict, caveats = [] }) => [verdict, ...caveats])).toEqual(runs.map(() => ['pass']));
});

test.each<[GuaranteeName, string, Partial<WorkloadOptions>, object]>([
  ['convergence', 'only one node', {}, { nodes: ['a', 'a'] }],
  ['broadcast', 'only one node', { bestEffort: true }, { nodes: ['a'], read: async () => [] }],
  [
    'queue',
    'acknowledge never succeeded',
    {},
    {
      enqueue: async (id: number) => distinctIds.add(id),
      dequeue: async () => [...distinctIds].find((id) => distinctIds.delete(id)) ?? null,
      acknowledge: () => Promise.reject(new Error('not implemented')),
    },
  ],
  ['once', 'returns a Set', {}, { request: async (id: number) => distinctIds.add(id), read: async () => distinctIds }],
  [
    'once',
    'no id was repeated',
    { operations: 1 },
    { request: async (id: number) => distinctIds.add(id), read: async () => [...distinctIds] },
  ],
])('a %s passes with the caveat: %s', async (guarantee, reason, options, changes) => {
  const scenario = workload('w', { faults: 'none', mayThrow: true, everyNode: false, ...options, guarantee }, () => {
    distinctIds.clear();
    return { nodes, ...STORES[guarantee](''), ...changes };
  });
  const caveat = { id: `never-checked/${guarantee}`, text: expect.stringContaining(reason) };
  expect(await runsOf(scenario, 1)).toMatchObject([{ verdict: 'pass', caveats: [caveat] }]);
});

// biome-ignore format: a table
const BUGS: readonly (readonly [GuaranteeName, bug: string, RegExp, Partial<WorkloadOptions>?])[] = [
  ['register', 'split', /is impossible/],
  ['register', 'blind', /is impossible/],
  ['register', 'no cas', /^cas has succeeded 0 times; .*not implemented/],
  ['list-append', 'snapshot', /write skew|G2/, { consistency: 'serializable' }],
  ['list-append', 'snapshot', /^pass$/, { consistency: 'snapshot-isolation' }],
  ['list-append', 'drops', /^a lacks 3 in/, { consistency: 'read-uncommitted' }],
  ['list-append', 'no transactions', /one step only/],
  ['list-append', 'no transactions', /^pass$/, { singleSteps: true }],
  ['list-append', 'drops', /^a lacks 3 in/, { singleSteps: true, consistency: 'read-uncommitted' }],
  ['list-append', 'read only', /^transact has succeeded .*read only/, { singleSteps: true }],
  ['bank', 'torn', /^wrong-total/],
  ['bank', 'overdraws', /^negative/],
  ['bank', 'drops', /^a has 100 in ., and the transfers allow/],
  ['counter', 'twice', /^out-of-bounds/, { staleReads: true }],
  ['counter', 'drops', /^a has 0, and adds of \d+ were acknowledged/, { staleReads: true }],
  ['counter', 'stale', /^out-of-bounds/],
  ['counter', 'stale', /^pass$/, { staleReads: true }],
  ['set', 'drops', /^b lacks .* acknowledged/, { staleReads: true }],
  ['set', 'stale', /^stale/],
  ['set', 'stale', /^pass$/, { staleReads: true }],
  ['set', 'aborted', /^aborted/],
  ['queue', 'at most once', /^lost: no node delivers/],
  ['broadcast', 'lossy', /^a lacks/],
  ['broadcast', 'lossy', /^pass$/, { bestEffort: true }],
  ['broadcast', 'deaf', /^b gets no new message from a$/, { bestEffort: true }],
  ['convergence', 'local', /^b has .*, and a has/],
  ['convergence', 'drops', /^no update has changed/],
  ['convergence', 'rejects', /^update has succeeded 0 times/],
  ['once', 'twice', /^duplicated/],
];

test.each(BUGS)('%s with the bug "%s" gives %s', async (name, bug, expected, options) => {
  expect(await outcomeOf(onStore(name, bug, options))).toMatch(expected);
});

test('wrong use is named', async () => {
  expect(() => onStore('sets' as never, '')).toThrow("did you mean 'set'");
  expect(() => onStore('set', '', { clients: 0 })).toThrow('clients must be an integer from 1');
  await expect(outcomeOf(onStore('set', 'strings'))).rejects.toThrow(/'read' must resolve to numbers, not \["/);
  await expect(outcomeOf(onStore('convergence', 'map'))).rejects.toThrow('without a Map');
  await expect(outcomeOf(workload('w', { guarantee: 'set' }, () => ({ nodes })))).rejects.toThrow("'add' is missing");
  expect(() => onStore('set', '', { bestEffort: true })).toThrow("has no option 'bestEffort'");
});

/** A server that forgets its members when it restarts. */
const inMemory = (options: Partial<WorkloadOptions>, crashesAt = -1): Simulation =>
  workload('in memory', { ...options, guarantee: 'set' }, async (sim) => {
    const serve = sim.host(
      'a',
      (host) => {
        const members = new Set<number>();
        host.handle((value) => {
          if (value === crashesAt) void Promise.reject(new Error('out of order'));
          return typeof value === 'number' ? !!members.add(value) : [...members];
        });
      },
      { restart: 'always' },
    );
    await sim.sleep(20_000);
    return {
      nodes: [serve.name],
      add: (value, { host, node }) => host.request(node, value),
      read: async ({ host, node }) => (await host.request(node, null)) as number[],
    };
  });

test('faults act only between the setup and the final reads', async () => {
  const scenario = inMemory({ faults: ['network/isolate'] });
  await scenario.prepare?.();
  const { run, trace } = await simulate(draw(1, scenario), { scenario, record: true });
  const order = trace.flatMap(({ node, body }) =>
    body.type === 'fault' ? ['fault'] : body.type === 'workload.call' && !node.startsWith('client') ? [node] : [],
  );
  expect(order.filter((one, at) => one !== order[at - 1])).toEqual(['setup-client', 'fault', 'final-client']);
  expect(run.verdict).toBe('pass');
});

test('the swarm loses what is only in memory, unless the faults that restart a server are left out', async () => {
  expect(await outcomeOf(inMemory({}), 20)).toMatch(/^a lacks|^stale/);
  const runs = await runsOf(inMemory({ withoutFaults: ['crash/*', 'resource/*', 'cluster/*'] }), 20);
  expect(runs.map(({ verdict }) => verdict)).toEqual(Array.from({ length: 20 }, () => 'pass'));
  expect(runs.flatMap(({ faults }) => faults.map(({ id }) => id))).toContain('network/isolate');
});

test('a fault that is left out must exist', () => {
  expect(() =>
    draw(
      0,
      simulation('s', { withoutFaults: ['crash/kil'] }, () => {}),
    ),
  ).toThrow("'crash/kil' in the withoutFaults of 's' matches no fault");
});

test('an uncaught error fails the run, unless the host may crash', async () => {
  expect(await outcomeOf(inMemory({ faults: 'none' }, 2))).toMatch(/^a crashed: .*out of order[\s\S]*'mayCrash'/);
  expect(await outcomeOf(inMemory({ faults: 'none', mayCrash: true }, 2))).toMatch(/^a lacks/);
});

test('sim.always is checked while the clients work', async () => {
  const scenario = workload('w', { guarantee: 'counter', faults: 'none' }, (sim) => {
    let isAdding = false;
    sim.always('nobody adds', () => !isAdding || 'somebody adds');
    return {
      nodes,
      async add(_amount, { host }) {
        isAdding = true;
        await host.sleep(1);
        isAdding = false;
      },
      read: async () => 0,
    };
  });
  expect(await outcomeOf(scenario)).toBe('somebody adds');
});

test.each([{ clients: 1 }, { operations: 5 }, { durationMs: 100 }, { operationTimeoutMs: 50 }, { settleMs: 0 }, { latencyMs: 77 }])(
  '%j changes the case or its run',
  async (options) => {
    const [[usual], [changed]] = [await runsOf(onStore('queue', ''), 1), await runsOf(onStore('queue', '', options), 1)];
    expect([changed?.traceHash, changed?.case.network]).not.toEqual([usual?.traceHash, usual?.case.network]);
  },
);

test('withinMs limits the final reads', async () => {
  const [run] = await runsOf(onStore('convergence', 'drops', { withinMs: 1_234 }), 1);
  expect(run?.violations[0]?.expected).toContain('within 1234 ms');
});

test.each(Object.keys(STORES))('a correct but unreliable %s is as good as before', async (guarantee) => {
  const scenario = workload('w', { guarantee, faults: 'none', mayThrow: true, asGoodAsBefore: true }, () => ({
    nodes,
    ...STORES[guarantee](''),
  }));
  const runs = await runsOf(scenario, 3);
  expect(runs.flatMap(({ violations }) => violations)).toEqual([]);
  expect(runs.map(({ judgements }) => judgements['as-good-as-before'])).toEqual(['holds', 'holds', 'holds']);
});
