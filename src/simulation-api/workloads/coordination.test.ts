/** Locks, jobs, rate limits and ids on tiny systems under all faults: two nodes that may crash, and a server whose data is durable. */
import { expect, test } from 'vitest';
import { draw, simulate } from '../../../runner/entries/library.js';
import type { Run } from '../../core/run.js';
import { scaled } from '../../fixtures/effort.js';
import type { HostContext, JsonValue, Sim } from '../sim.js';
import { workload } from './workload.js';
import type { WorkloadClient, WorkloadOperations, WorkloadOptions } from './workload-types.js';

const nodes = ['a', 'b'];
const LEASE_MS = 1_500;
const WINDOW_MS = 2_000;
const LIMIT = 3;

type Handlers = Record<string, (input: never) => unknown>;
const wallMs = ({ clock }: HostContext): number => Math.floor(clock.wallMicros() / 1_000);
const send = <T = never>(host: HostContext, to: string, name: string, input: unknown = null): Promise<T> =>
  host.request(to, [name, input] as never, { timeoutMs: 1_000 }) as Promise<T>;
const operation =
  (name: string) =>
  (input: unknown, { host, node }: WorkloadClient) =>
    send(host, node, name, input);

function serve(sim: Sim, names: readonly string[], handlersOf: (host: HostContext) => Handlers): void {
  for (const name of names) {
    const program = (host: HostContext): void => {
      const handlers = handlersOf(host);
      host.handle(async (request) => {
        const [f, input] = request as [string, never];
        return ((await handlers[f]?.(input)) ?? null) as JsonValue;
      });
    };
    sim.host(name, program, { restart: 'always' });
  }
}

function lock(
  sim: Sim,
  bug: string,
  { permits = 1, leaseMs = Infinity }: Partial<WorkloadOptions>,
  renewsItself = false,
): WorkloadOperations['lock'] {
  const expiries = new Map<number, number>();
  const seen = new Set<number>();
  let token = 0;
  serve(sim, ['server'], (host) => {
    if (bug === 'tokens in memory') token = 0;
    const live = (): Map<number, number> => {
      for (const [holder, expiry] of expiries) if (expiry <= wallMs(host)) expiries.delete(holder);
      return expiries;
    };
    const start = (holder: number): boolean => !!expiries.set(holder, wallMs(host) + (bug === 'short lease' ? leaseMs / 2 : leaseMs));
    return {
      async acquire(holder) {
        if (seen.has(holder)) return live().has(holder);
        seen.add(holder);
        if (live().size >= permits) return false;
        if (bug === 'check, then set') await host.sleep(20);
        if (bug === 'no expiry') expiries.set(holder, Infinity);
        else start(holder);
        return ++token;
      },
      renew: (holder) => (live().has(holder) || (bug === 'renews a lost lock' && live().size < permits)) && start(holder),
      release(holder) {
        seen.add(holder);
        if (bug === 'releases any holder') expiries.clear();
        expiries.delete(holder);
      },
    };
  });
  const forwarding = (host: HostContext): Handlers =>
    Object.fromEntries(['acquire', 'renew', 'release'].map((name) => [name, (holder: number) => send(host, 'server', name, holder)]));
  const operations = { acquire: operation('acquire'), release: operation('release') };
  serve(sim, nodes, renewsItself ? renewing : forwarding);
  return renewsItself ? { ...operations, holds: operation('holds') } : { ...operations, renew: operation('renew') };
}

const renewingLock = (sim: Sim, bug: string, options: Partial<WorkloadOptions>) => lock(sim, bug, options, true);

function renewing(host: HostContext): Handlers {
  const held = new Set<number>();
  async function keep(holder: number): Promise<void> {
    while (held.has(holder)) {
      if (!(await send(host, 'server', 'renew', holder).catch(() => true))) held.delete(holder);
      await host.sleep(LEASE_MS * 0.8);
    }
  }
  return {
    async acquire(holder) {
      const grant = await send<number | boolean>(host, 'server', 'acquire', holder);
      if (grant !== false && held.add(holder)) void keep(holder);
      return grant;
    },
    release(holder) {
      held.delete(holder);
      return send(host, 'server', 'release', holder);
    },
    holds: (holder) => held.has(holder),
  };
}

function jobs(sim: Sim, bug: string, { exactlyOnce }: Partial<WorkloadOptions>): WorkloadOperations['jobs'] {
  const visibleAt = new Map<number, number>();
  const completed: [node: string, value: number][] = [];
  serve(sim, ['server'], (host) => ({
    enqueue: (value) => void (visibleAt.has(value) || visibleAt.set(value, 0)),
    claim() {
      const [value = null] = [...visibleAt].find(([, at]) => at <= wallMs(host)) ?? [];
      if (value !== null) visibleAt.set(value, bug === 'claims never expire' ? Infinity : wallMs(host) + LEASE_MS);
      return value;
    },
    complete([node, value]: [string, number]) {
      if (exactlyOnce !== true || bug === 'completes twice' || completed.every(([, other]) => other !== value))
        completed.push([node, value]);
      visibleAt.set(value, Infinity);
    },
  }));
  async function work(host: HostContext): Promise<void> {
    if (bug === 'no worker starts') return;
    while (bug !== 'dead worker' || host.name === 'a') {
      const value = await send<number | null>(host, 'server', 'claim').catch(() => null);
      await host.sleep(value === null ? 500 : 50);
      if (value !== null) await send(host, 'server', 'complete', [host.name, value]).catch(() => {});
      if (value !== null && bug === 'worker dies after a job' && host.name === 'b') return;
    }
  }
  serve(sim, nodes, (host) => (void work(host), { enqueue: (value) => send(host, 'server', 'enqueue', value) }));
  return { enqueue: operation('enqueue'), read: async ({ node }) => completed.flatMap(([at, value]) => (at === node ? [value] : [])) };
}

function rateLimit(sim: Sim, bug: string, { window }: Partial<WorkloadOptions>): WorkloadOperations['rate-limit'] {
  const expiries = new Map<string, number[]>();
  serve(sim, ['server'], (host) => ({
    async take(key) {
      const now = wallMs(host);
      const live = (expiries.get(key) ?? []).filter((expiry) => expiry > now || bug === 'no expiry');
      if (live.length >= LIMIT) return false;
      if (bug === 'check, then set') await host.sleep(20);
      const aligned = now - (now % WINDOW_MS) + WINDOW_MS;
      const ends = { fixed: aligned, 'from-first-request': live[0] ?? now + WINDOW_MS, sliding: now + WINDOW_MS };
      return !!expiries.set(key, [...live, bug === 'aligned' ? aligned : ends[window ?? 'fixed']]);
    },
  }));
  serve(sim, nodes, (host) => ({ take: (key) => send(host, 'server', 'take', bug === 'counts for each node' ? host.name + key : key) }));
  return { take: operation('take') };
}

function uniqueIds(sim: Sim, bug: string): WorkloadOperations['unique-ids'] {
  let starts = 0;
  serve(sim, nodes, (host) => {
    const prefix = bug === 'counts from 0 again' ? host.name : ++starts;
    let count = 0;
    if (bug === 'only a works' && host.name !== 'a') return { generate: () => Promise.reject(new Error('not the leader')) };
    return { generate: () => (bug === 'timestamps' ? wallMs(host) : `${prefix}-${++count}`) };
  });
  return { generate: (client) => operation('generate')(null, client) };
}

const SYSTEMS = {
  mutex: [lock, { guarantee: 'lock', leaseMs: LEASE_MS }],
  semaphore: [lock, { guarantee: 'lock', leaseMs: LEASE_MS, permits: 3 }],
  'lock without a lease': [lock, { guarantee: 'lock' }],
  'lease that renews itself': [renewingLock, { guarantee: 'lock', leaseMs: LEASE_MS }],
  'job queue': [jobs, { guarantee: 'jobs' }],
  'exactly-once queue': [jobs, { guarantee: 'jobs', exactlyOnce: true }],
  'fixed window': [rateLimit, { guarantee: 'rate-limit', limit: LIMIT, windowMs: WINDOW_MS }],
  'window from the first request': [
    rateLimit,
    { guarantee: 'rate-limit', limit: LIMIT, windowMs: WINDOW_MS, window: 'from-first-request' },
  ],
  'sliding window': [rateLimit, { guarantee: 'rate-limit', limit: LIMIT, windowMs: WINDOW_MS, window: 'sliding' }],
  'id generator': [uniqueIds, { guarantee: 'unique-ids' }],
} as const;
type SystemName = keyof typeof SYSTEMS;

async function firstFailure(name: SystemName, bug: string, seeds: number, more: Partial<WorkloadOptions> = {}): Promise<Run | undefined> {
  const [system, options] = SYSTEMS[name];
  const scenario = workload(name, { ...options, ...more }, (sim) => ({ nodes, ...system(sim, bug, options) }));
  await scenario.prepare?.();
  for (let seed = 0; seed < seeds; seed++) {
    const { run } = await simulate(draw(seed, scenario), { scenario });
    if (run.verdict !== 'pass') return run;
  }
  return undefined;
}

const seenIn = (run: Run | undefined): string =>
  run === undefined ? 'pass' : `${run.violations[0]?.seen ?? run.reason} (seed ${run.case.seed})`;

for (const name of Object.keys(SYSTEMS) as SystemName[]) {
  test(`a correct ${name} passes a sample of seeds`, async () => expect(seenIn(await firstFailure(name, '', 5))).toBe('pass'));
  test(`a correct ${name} passes 200 seeds`, { tags: 'full' }, async () => expect(seenIn(await firstFailure(name, '', 200))).toBe('pass'));
}

// biome-ignore format: a table
test.each<[SystemName, string, RegExp, object?]>([
  ['mutex', 'check, then set', /^holder \d+ at . got the lock while it was taken; holder \d+ at ./],
  ['mutex', 'releases any holder', /while it was taken/],
  ['mutex', 'short lease', /while it was taken/],
  ['mutex', 'tokens in memory', /got the token \d+ after holder/],
  ['mutex', 'no expiry', /^. is denied the lock/],
  ['semaphore', 'check, then set', /while it was taken/],
  ['semaphore', 'no expiry', /^. is denied the lock/],
  ['lock without a lease', 'check, then set', /set 'leaseMs'/],
  ['job queue', 'claims never expire', /^a job is lost or waits for ever/, { kind: 'lost' }],
  ['exactly-once queue', 'completes twice', /^job \d+ ran more than once/, { kind: 'duplicated', node: expect.any(String) }],
  ['fixed window', 'counts for each node', /were admitted within/],
  ['fixed window', 'no expiry', /stays blocked/],
  ['window from the first request', 'check, then set', /the limit allows 3/],
  ['sliding window', 'aligned', /the limit allows 3/],
  ['id generator', 'counts from 0 again', /^an id was generated more than once; ".-\d+" was generated \d times, at (.), \1/],
  ['id generator', 'timestamps', /more than once/, { kind: 'duplicated', node: expect.any(String) }],
])('finds the bug of a %s: %s', async (name, bug, seen, wrongValue) => {
  const run = await firstFailure(name, bug, 200);
  expect(seenIn(run)).toMatch(seen);
  expect(run?.violations[0]?.wrongValues?.[0] ?? {}).toMatchObject(wrongValue ?? {});
});

test.each<SystemName>(['mutex', 'lease that renews itself', 'exactly-once queue', 'sliding window', 'id generator'])(
  'a correct %s passes with nodes that are absent or work alone',
  async (name) => {
    const options = { lateJoins: true, restarts: true, workers: true, idleMs: 5_000 };
    expect(seenIn(await firstFailure(name, '', scaled(25), options))).toBe('pass');
  },
);

test.each<[SystemName, string, RegExp]>([
  ['job queue', 'dead worker', /^b has done no new work since it started/],
  ['job queue', 'worker dies after a job', /^b has stopped working/],
  ['job queue', 'no worker starts', /^no worker has done new work since it started; a job is lost/],
  ['mutex', 'renews a lost lock', /while it was taken/],
  ['lease that renews itself', 'renews a lost lock', /never learns that it has lost the lock/],
])('the first seed finds the bug of a %s when nodes work alone: %s', async (name, bug, seen) => {
  expect(seenIn(await firstFailure(name, bug, 1, { workers: true }))).toMatch(seen);
});

test.each([
  [{}, true],
  [{ workers: false }, false],
])('a dead worker passes with %j, and has a caveat: %s', async (options, hasCaveat) => {
  const scenario = workload('w', { guarantee: 'jobs', faults: 'none', ...options }, (sim) => ({ nodes, ...jobs(sim, 'dead worker', {}) }));
  await scenario.prepare?.();
  const { run } = await simulate(draw(0, scenario), { scenario });
  expect([run.verdict, run.caveats?.some(({ id }) => id === 'never-checked/every-worker') ?? false]).toEqual(['pass', hasCaveat]);
});

test('faults alone show a holder that never learns of its loss', { tags: 'full' }, async () => {
  expect(seenIn(await firstFailure('lease that renews itself', 'renews a lost lock', 400))).toMatch(/never learns/);
});

test.each<[Partial<WorkloadOptions>, RegExp]>([
  [{}, /generate at b: .*not the leader/],
  [{ everyNode: false }, /^pass$/],
  [{ readOnlyNodes: ['b'] }, /^pass$/],
])('a node that takes no update, with %j', async (options, seen) => {
  const outcome = await firstFailure('id generator', 'only a works', 1, options).then(seenIn, String);
  expect(outcome).toMatch(seen);
});

test.each<[WorkloadOptions, string]>([
  [{ guarantee: 'lock', permits: 0 }, 'permits must be an integer from 1 to 100'],
  [{ guarantee: 'lock', leaseMs: -1 }, 'leaseMs must be a number from 0'],
  [{ guarantee: 'jobs', exactlyOnce: 1 as never }, 'exactlyOnce must be true or false'],
  [{ guarantee: 'rate-limit', limit: 5 }, 'needs the options limit and windowMs'],
  [{ guarantee: 'rate-limit', limit: 101, windowMs: 1 }, 'limit must be an integer from 1 to 100'],
  [{ guarantee: 'rate-limit', limit: 1, windowMs: 1, window: 'bucket' as never }, 'window must be one of fixed,'],
])('refuses %j', (options, message) => expect(() => workload('w', options, () => ({ nodes }))).toThrow(message));

test.each(Object.keys(SYSTEMS))('a correct %s is as good as before', { tags: 'slow' }, async (name) => {
  expect(seenIn(await firstFailure(name, '', scaled(10), { asGoodAsBefore: true }))).toBe('pass');
});
