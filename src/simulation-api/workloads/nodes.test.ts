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
  ['b', { everyNode: true }, /^no add succeeds at b; .*read only/],
  ['b', {}, /^pass never-checked\/every-node\/b$/],
  ['b', { everyNode: false }, /^pass$/],
  ['b', { everyNode: true, readOnlyNodes: ['b'] }, /^pass$/],
  ['b', { everyNode: true, readOnlyNodes: ['a'] }, /read only/],
  ['', { everyNode: true }, /^pass$/],
  ['', {}, /^pass$/],
  ['', { faults: ['network/isolate'] }, /^pass never-checked\/every-node$/],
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
  expect(outcomeOf(await runOf(setOn({ staleReads: true, everyNode: true, ...options }, jobQueue(kind))))).toMatch(expected);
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
      if (bug === 'no snapshot') snapshot.length = 0;
      host.handle((value) => {
        if (value !== 0) log.push(Number(value));
        return [...snapshot, ...log.slice(from)];
      });
    });
  }
};

test.each<[string, Options, RegExp]>([
  ['gap', {}, /^pass$/],
  ['gap', { lateJoins: true }, /lacks .*\(written after . started\)$/],
  ['no snapshot', { lateJoins: true }, /lacks .*\(written in part before . started\)$/],
  ['gap', { restarts: ['b'] }, /^b lacks/],
  ['', { lateJoins: true, restarts: true }, /^pass$/],
  ['needs all', { lateJoins: true }, /^pass$/],
])('replicas with the bug %j and %j end as %s', async (bug, options, expected) => {
  expect(outcomeOf(await runOf(setOn({ staleReads: true, everyNode: true, ...options }, replicas(bug)), 12))).toMatch(expected);
});

test.each<[Options, RegExp]>([
  [{}, /^pass$/],
  [{ idleMs: 60_000 }, /lacks|stale/],
])('a store that forgets everything after 40 idle seconds ends with %j as %s', async (options, expected) => {
  const scenario = setOn({ everyNode: true, ...options }, (sim) => {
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
])('%j is refused', async (options, message) => {
  await expect(async () => runOf(setOn(options, sharedStore('')))).rejects.toThrow(message);
});
