/** Users' simulations that let days pass. */
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { type ActorSimulationOptions, kelpieSimulation } from '../../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../../runner/testing/run-here.js';
import type { Run } from '../../../src/core/run.js';
import { defineActor } from '../../../src/kelpie/actor/define-actor.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

type Setting = { name: string; afterMs: number; everyMs?: number; next?: number };

/** Notes each firing with its hour. A reminder with `next` sets another one. */
const Diary = defineActor({
  name: 'diary',
  state: () => ({ begunMs: 0, fired: [] as string[], lateMs: 0 }),
  operations: {
    async set(ctx, { name, afterMs, everyMs, next = 0 }: Setting) {
      ctx.state.begunMs ||= ctx.wallMicros() / 1_000;
      await ctx.reminders.set(name, { afterMicros: afterMs * 1_000, ...(everyMs && { everyMicros: everyMs * 1_000 }), payload: next });
    },
    cancel: (ctx, name: string) => ctx.reminders.cancel(name),
    read: (ctx) => ctx.state,
  },
  async onReminder(ctx, { name, payload }) {
    const passedMs = ctx.wallMicros() / 1_000 - ctx.state.begunMs;
    ctx.state.fired.push(`${name} ${Math.floor(passedMs / HOUR_MS)}`);
    ctx.state.lateMs = Math.max(ctx.state.lateMs, passedMs % HOUR_MS);
    if (payload !== 0) await ctx.reminders.set(`after-${name}`, { afterMicros: Number(payload) * 1_000, payload: 0 });
  },
});

async function runOf(options: Partial<ActorSimulationOptions>, seed = 1): Promise<Run> {
  const operations: ActorSimulationOptions['operations'] = { read: ({ actor }) => actor(Diary, 'a').read() };
  const scenario = kelpieSimulation('days', { actors: [Diary], nodes: 3, faults: 'none', operations, ...options });
  return (await runHere(draw(seed, scenario, { faults }), { scenario, faults })).run;
}

const outcomeOf = ({ verdict, reason, violations }: Run): string => violations[0]?.seen ?? reason ?? verdict;

test('reminders of a month fire in order and on time, from setUp to check', async () => {
  const read: { fired: string[]; lateMs: number }[] = [];
  const run = await runOf({
    async setUp({ actor, sleep }) {
      await actor(Diary, 'a').set({ name: 'weekly', afterMs: 7 * DAY_MS, everyMs: 7 * DAY_MS });
      await actor(Diary, 'a').set({ name: 'trial', afterMs: 13 * DAY_MS, next: 25 * HOUR_MS });
      await sleep(8 * DAY_MS);
      read.push(await actor(Diary, 'a').read());
    },
    async check({ actor, sleep }) {
      await sleep(22 * DAY_MS);
      read.push(await actor(Diary, 'a').read());
    },
  });
  expect([outcomeOf(run), run.caveats]).toEqual(['pass', undefined]);
  expect(read.map(({ fired }) => fired)).toEqual([
    ['weekly 168'],
    ['weekly 168', 'trial 312', 'weekly 336', 'after-trial 337', 'weekly 504', 'weekly 672'],
  ]);
  expect(read[1]?.lateMs).toBeLessThan(10_000);
});

test('of two sleeps at once the shorter one ends first, and a timeout does not end before a call', async () => {
  const order: string[] = [];
  const run = await runOf({
    async check({ actor, sleep }) {
      const begunMs = Date.now();
      const after = (days: number) =>
        sleep(days * DAY_MS).then(() => order.push(`${days}: ${Math.round((Date.now() - begunMs) / DAY_MS)}`));
      await Promise.all([after(5), after(2)]);
      const slowRead = sleep(3_000).then(() => actor(Diary, 'a').read());
      order.push(await Promise.race([slowRead.then(() => 'response'), sleep(HOUR_MS).then(() => 'timeout')]));
    },
  });
  expect([outcomeOf(run), ...order]).toEqual(['pass', '2: 2', '5: 5', 'response']);
});

test('a check that hangs after a long sleep is reported', async () => {
  const run = await runOf({ check: ({ sleep }) => sleep(DAY_MS).then(() => new Promise(() => undefined)) });
  expect(run).toMatchObject({ verdict: 'liveness', pending: ['reading everything back after healing has not completed'] });
});

test('a loop that sleeps forever ends the run', { tags: 'slow' }, async () => {
  const run = await runOf({
    nodes: 1,
    async check({ sleep }) {
      for (;;) await sleep(DAY_MS);
    },
  });
  expect(outcomeOf(run)).toContain('a loop sleeps forever');
});

test('a reminder that never came due is a caveat, unless it was cancelled', async () => {
  const set: ActorSimulationOptions['setUp'] = ({ actor }) => actor(Diary, 'a').set({ name: 'trial', afterMs: 14 * DAY_MS });
  expect((await runOf({ setUp: set })).caveats?.map(({ id }) => id)).toEqual(['kelpie/reminder-never-due/diary']);
  expect((await runOf({ setUp: set, check: ({ actor }) => actor(Diary, 'a').cancel('trial') })).caveats).toBeUndefined();
});
