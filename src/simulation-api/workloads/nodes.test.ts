/** What a workload demands of each node, and how nodes come and go. */
import { expect, test } from 'vitest';
import { draw, simulate } from '../../../runner/entries/library.js';
import type { Run } from '../../core/run.js';
import type { Sim } from '../sim.js';
import type { Simulation } from '../simulation.js';
import { workload } from './workload.js';
import type { WorkloadClient, WorkloadOptions } from './workload-types.js';

const nodes = ['a', 'b'];
type Options = Partial<WorkloadOptions<'set'>>;

/** The first run that fails, or the last. */
async function runOf(scenario: Simulation, seeds = 1): Promise<Run> {
  await scenario.prepare?.();
  for (let seed = 0; ; seed++) {
    const { run } = await simulate(draw(seed, scenario), { scenario });
    if (run.verdict !== 'pass' || seed === seeds - 1) return run;
  }
}

const outcomeOf = ({ verdict, violations, reason, caveats = [] }: Run): string =>
  verdict === 'pass' ? ['pass', ...caveats.map(({ id }) => id)].join(' ') : (violations[0]?.seen ?? reason ?? '');

/** Requests with 0 are reads. */
const setOn = (options: Options, start: (sim: Sim) => void): Simulation =>
  workload('w', { guarantee: 'set', faults: 'none', withinMs: 5_000, ...options }, (sim) => {
    start(sim);
    return {
      nodes,
      add: (value: number, { host, node }: WorkloadClient) => host.request(node, value),
      read: ({ host, node }: WorkloadClient) => host.request(node, 0) as Promise<number[]>,
    };
  });

const sharedStore = (rejecting: string) => (sim: Sim) => {
  const members: number[] = [];
  for (const node of nodes) {
    sim.host(node, (host) =>
      host.handle((value) => {
        if (value !== 0 && node === rejecting) throw new Error('read only');
        if (value !== 0) members.push(Number(value));
        return members;
      }),
    );
  }
};

test.each<[string, Options, RegExp]>([
  ['b', {}, /^no add succeeds at b; .*read only/],
  ['b', { everyNode: false }, /^pass$/],
  ['b', { readOnlyNodes: ['b'] }, /^pass$/],
  ['b', { readOnlyNodes: ['a'] }, /read only/],
  ['', {}, /^pass$/],
  ['', { faults: ['network/isolate'] }, /^pass$/],
])('if %j rejects updates, %j ends as %s', async (rejecting, options, expected) => {
  expect(outcomeOf(await runOf(setOn(options, sharedStore(rejecting))))).toMatch(expected);
});

/** Each node takes jobs. A `greedy` worker holds one job while it is paused, as with a blocking pop. */
const jobQueue = (kind: string) => (sim: Sim) => {
  const waiting: number[] = [];
  const finished: number[] = [];
  const handed = new Map<string, number>();
  for (const node of nodes) {
    sim.host(node, async (host) => {
      host.handle((value) => {
        if (value !== 0 && kind === 'greedy' && !handed.has('b')) handed.set('b', Number(value));
        else if (value !== 0) waiting.push(Number(value));
        return finished;
      });
      if (kind === 'dead' && node === 'b') return;
      for (; ; await host.sleep(200)) {
        finished.push(...waiting.splice(0), ...[handed.get(node) ?? []].flat());
        handed.delete(node);
      }
    });
  }
};

test.each<[string, Options, RegExp]>([
  ['dead', {}, /^pass$/],
  ['dead', { workers: true }, /^b makes no progress while the other workers are paused: b lacks/],
  ['healthy', { workers: true }, /^pass$/],
  ['greedy', { workers: true }, /^pass$/],
])('with a %s worker, %j ends as %s', async (kind, options, expected) => {
  expect(outcomeOf(await runOf(setOn({ staleReads: true, ...options }, jobQueue(kind))))).toMatch(expected);
});

/** Replicas load a snapshot from a hub, and then follow its log. */
const replicas = (bug: string) => (sim: Sim) => {
  const log: number[] = [];
  const up = new Set<string>();
  sim.host('hub', (host) => host.handle(() => [...log]));
  for (const node of nodes) {
    sim.host(node, async (host) => {
      up.add(node);
      if (bug === 'needs all') while (up.size < nodes.length) await host.sleep(100);
      const snapshot = (await host.request('hub', null).catch(() => [])) as number[];
      const from = bug === 'gap' ? log.length : snapshot.length;
      const until = bug === 'deaf' && from > 0 ? from + 16 : undefined;
      if (bug === 'no snapshot') snapshot.length = 0;
      host.handle((value) => {
        if (value !== 0) log.push(Number(value));
        return [...snapshot, ...log.slice(from, until)];
      });
    });
  }
};

test.each<[string, Options, RegExp]>([
  ['gap', {}, /^pass$/],
  ['gap', { lateJoins: true }, /lacks .*\(written just as . started\)$/],
  ['deaf', { lateJoins: true }, /lacks .*\(written after . started\)$/],
  ['no snapshot', { lateJoins: true }, /lacks .*\(written in part before . started\)$/],
  ['gap', { restarts: ['b'] }, /^b lacks/],
  ['', { lateJoins: true, restarts: true }, /^pass$/],
  ['needs all', { lateJoins: true }, /^pass$/],
])('replicas with the bug %j and %j end as %s', async (bug, options, expected) => {
  expect(outcomeOf(await runOf(setOn({ staleReads: true, ...options }, replicas(bug)), 12))).toMatch(expected);
});

test('a run can be repeated without its late joins', async () => {
  const scenario = setOn({ staleReads: true, lateJoins: true }, replicas('no snapshot'));
  const run = await runOf(scenario, 12);
  const verdictWithout = async (absence: string) => (await simulate(run.case, { scenario, disabled: [absence] })).run.verdict;
  expect(await verdictWithout('late-join')).toBe('pass');
  expect(await verdictWithout('planned-restart')).not.toBe('pass');
});

test.each<[Options, RegExp]>([
  [{}, /^pass$/],
  [{ idleMs: 60_000 }, /lacks|stale/],
])('a store that forgets everything after 40 idle seconds ends with %j as %s', async (options, expected) => {
  const scenario = setOn({ ...options }, (sim) => {
    let members: number[] = [];
    let usedMs = 0;
    for (const node of nodes) {
      sim.host(node, (host) =>
        host.handle((value) => {
          if (sim.now() > usedMs + 40_000) members = [];
          usedMs = sim.now();
          if (value !== 0) members.push(Number(value));
          return members;
        }),
      );
    }
  });
  expect(outcomeOf(await runOf(scenario, 12))).toMatch(expected);
});

test.each<[object, RegExp]>([
  [{ everyNode: 'yes' }, /everyNode must be true or false/],
  [{ idleMs: -1 }, /idleMs must be a number from 0/],
  [{ workers: 2 }, /workers must be true, false or an array of names/],
  [{ lateJoins: ['c'] }, /lateJoins needs a host 'c'/],
  [{ readOnlyNodes: ['c'] }, /readOnlyNodes names 'c'/],
  [{ readOnlyNodes: nodes }, /names every node/],
  [{ readOnlyNodes: ['b'], workers: true }, /while only the worker 'b' runs/],
  [{ restarts: true, withoutEffects: ['shutdown'] }, /restarts must shut down 'a'/],
  [{ restarts: nodes, onlyEffects: { b: ['delay'] } }, /restarts must shut down 'b'/],
])('%j is refused', async (options, message) => {
  await expect(async () => runOf(setOn(options, sharedStore('')))).rejects.toThrow(message);
});

test('a late node is not stopped first, and gives no caveat about crashesMax', async () => {
  const scenario = setOn({ lateJoins: true, faults: ['crash/kill-process'] }, sharedStore(''));
  await scenario.prepare?.();
  const lateStarts: string[] = [];
  for (let seed = 0; seed < 8; seed++) {
    const { run, trace } = await simulate(draw(seed, scenario), { scenario, record: true });
    expect(outcomeOf(run)).toBe('pass');
    expect(trace.filter(({ body }) => body.type === 'stop')).toEqual([]);
    for (const node of nodes) {
      const first = trace.find((event) => event.node === node && event.body.type === 'boot');
      expect(first).toMatchObject({ incarnation: 1, body: { reason: 'start' } });
      if (Number(first?.at) > 100_000) lateStarts.push(node);
    }
  }
  expect(lateStarts).not.toEqual([]);
});

/** `b` must start only once. With `stopMs`, it may start again after a graceful stop, which takes that long. */
const forgetful = (options: Options, { awaits = false, stopMs = 0 } = {}): Simulation =>
  workload('w', { guarantee: 'set', faults: 'none', withinMs: 5_000, ...options }, async (sim) => {
    const members: number[] = [];
    let starts = 0;
    let isClean = true;
    for (const node of nodes) {
      sim.host(node, (host) => {
        if (node === 'b' && stopMs === 0) sim.assert(++starts === 1, 'b has started twice');
        if (node === 'b') sim.assert(isClean, 'b was killed');
        if (node === 'b' && stopMs > 0) {
          isClean = false;
          host.lifecycle.onStop(() => host.sleep(stopMs).then(() => void (isClean = true)));
        }
        host.handle((value) => (value === 0 ? members : members.push(Number(value))));
      });
    }
    if (awaits) await sim.sleep(100);
    return {
      nodes,
      add: (value: number, { host, node }: WorkloadClient) => host.request(node, value),
      read: ({ host, node }: WorkloadClient) => host.request(node, 0) as Promise<number[]>,
    };
  });

const sparesB = { withoutEffects: { b: ['shutdown'] } } as const;

test.each<[Options, object, RegExp]>([
  [{ restarts: true }, {}, /b has started twice/],
  [{ restarts: true, ...sparesB }, {}, /^pass$/],
  [{ lateJoins: ['b'], ...sparesB }, {}, /^pass$/],
  [{ lateJoins: ['b'] }, { awaits: true }, /b has started twice/],
  [{ lateJoins: ['b'], ...sparesB }, { awaits: true }, /^pass( never-late\/b)?$/],
  [{ restarts: ['b'] }, { stopMs: 6_000 }, /b was killed/],
  [{ restarts: ['b'], withoutEffects: ['kill'] }, { stopMs: 6_000 }, /^pass( not-killed\/b)?$/],
])('absences with %j and %j end as %s', async (options, system, expected) => {
  const scenario = forgetful(options, system);
  await scenario.prepare?.();
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 8; seed++) {
    const { run } = await simulate(draw(seed, scenario), { scenario });
    outcomes.add(run.verdict === 'pass' ? outcomeOf(run) : JSON.stringify(run.violations));
  }
  const notable = [...outcomes].filter((outcome) => outcome !== 'pass');
  expect(notable.length > 0).toBe(expected.source !== '^pass$');
  for (const outcome of notable) expect(outcome).toMatch(expected);
});

test('a dead worker is found although clients repeat their requests', async () => {
  const scenario = workload('w', { guarantee: 'once', faults: 'none', withinMs: 30_000, operations: 4, workers: true }, (sim) => {
    const requested = new Set<number>();
    let effects: number[] = [];
    for (const node of nodes) {
      sim.host(node, async (host) => {
        host.handle((id) => (id === 0 ? effects : requested.add(Number(id)).size));
        for (; node === 'a'; await host.sleep(50)) effects = [...requested];
      });
    }
    return {
      nodes,
      request: (id: number, { host, node }: WorkloadClient) => host.request(node, id),
      read: ({ host, node }: WorkloadClient) => host.request(node, 0) as Promise<number[]>,
    };
  });
  for (const seed of [0, 1, 2]) {
    await scenario.prepare?.();
    expect(outcomeOf((await simulate(draw(seed, scenario), { scenario })).run)).toMatch(/^b makes no progress/);
  }
});

test.each([{ guarantee: 'queue' }, { guarantee: 'broadcast', bestEffort: true }] as const)(
  '%j sends a read-only node no update',
  async (given) => {
    const scenario = workload('w', { ...given, faults: 'none', withinMs: 5_000, readOnlyNodes: ['b'] }, (sim) => {
      const values: number[] = [];
      const update =
        <T>(change: (value: number) => T) =>
        async (...args: unknown[]) => {
          sim.assert((args.at(-1) as WorkloadClient).node === 'a', 'only a gets updates');
          return change(Number(args[0]));
        };
      const add = update((value) => values.push(value));
      const dequeue = update(() => values[0] ?? null);
      const acknowledge = update((value) => values[0] === value && values.shift());
      return { nodes, enqueue: add, broadcast: add, dequeue, acknowledge, read: async () => values };
    });
    expect(outcomeOf(await runOf(scenario))).toBe('pass');
  },
);

test.each<[Options, RegExp]>([
  [{}, /unsynced bytes are lost/],
  [{ withoutEffects: ['unsynced-loss'] }, /^\[\]$/],
])('a restart that must kill its node ends with %j as %s', async (options, expected) => {
  const scenario = setOn({ restarts: ['writer'], operations: 4, ...options }, (sim) => {
    sharedStore('')(sim);
    let written = 0;
    sim.host('writer', async (host) => {
      host.lifecycle.onStop(() => new Promise(() => {}));
      const file = await host.disk.open('data', 'create');
      sim.assert((await file.size()) === written, 'unsynced bytes are lost');
      written += await file.write(written, new Uint8Array(10_000).fill(1));
      host.handle(() => null);
    });
  });
  expect(JSON.stringify((await runOf(scenario, 8)).violations)).toMatch(expected);
});
