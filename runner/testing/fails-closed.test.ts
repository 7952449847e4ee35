/** However a run ends, the next one is guarded, and so is whatever the ended one had queued. */
// @module-tag slow
// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { expect, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { actingAs, callersOf, isSimulating, loading, unguarded } from '../../src/sim/guard/gate.js';
import { simulate } from '../../src/sim/simulate.js';
import type { SimulationProgram } from '../../src/simulation-api/sim.js';
import { draw } from '../cases/draw.js';
import { checkSeeds } from './check-seeds.js';
import { HangWatch } from './hang-watch.js';

const [realListen, realRandom, realNow] = [net.Server.prototype.listen, Math.random, Date.now];
keepStandIns();
const TIMEOUT_MS = 300;
const watch = new HangWatch(TIMEOUT_MS);

async function run(program: SimulationProgram) {
  const scenario = simulation('ends', program);
  const { hung, end } = watch.begin();
  try {
    const watching = { macrotask: watch.macrotask, onProgress: watch.beat, wasTerminated: watch.wasTerminated, hung };
    return (await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [], ...watching })).run;
  } finally {
    end();
  }
}
const asHost = (program: () => unknown) => run(async (sim) => void (await sim.host('one', async () => program()).finished));

/** On a real network the second host would get EADDRINUSE. */
async function expectGuarded() {
  const listen = async () => {
    const server = new net.Server().listen(21_051, '127.0.0.1');
    await once(server, 'listening');
    await new Promise((resolve) => setTimeout(resolve, 100));
    server.close();
    return [fs.existsSync(process.execPath), Math.random()];
  };
  const seen: unknown[] = [];
  const program: SimulationProgram = async (sim) =>
    void seen.push(await Promise.all(['a', 'b'].map((name) => sim.host(name, listen).finished)));
  for (const { verdict, reason } of [await run(program), await run(program)]) expect([verdict, reason]).toEqual(['pass', undefined]);
  expect(seen[0]).toEqual(seen[1]);
  expect(seen[0]).toMatchObject([
    [false, expect.any(Number)],
    [false, expect.any(Number)],
  ]);
  expect(new Error('stack').stack).toBeTypeOf('string');
}

const forever = (): never => {
  for (;;);
};
const ticking = (): void => process.nextTick(ticking);
const overflow = (): number => unguarded(overflow) + 1;
const tracing = (): never => {
  for (;;) callersOf(tracing, 10);
};

test.each([
  ['a hang', forever, 'hang'],
  ['a hang in a timer', () => new Promise(() => setTimeout(forever, 1)), 'hang'],
  ['a hang in a tick', () => new Promise(() => process.nextTick(forever)), 'hang'],
  ['ticks without end', () => new Promise(ticking), 'hang'],
  ['a hang while the gate is open', () => unguarded(forever), 'hang'],
  ['a hang while modules are evaluated', () => actingAs((own) => ({ ...own, provide: () => true }), forever), 'hang'],
  ['a hang while a stack is read', tracing, 'hang'],
  ['a hang while a value is printed', () => console.log('%s', { toString: forever }), 'hang'],
  ['a stack overflow while the gate is open', overflow, 'crash'],
  ['an error while the gate is open', () => unguarded(() => JSON.parse('{')), 'crash'],
])('hosts are guarded after %s', async (_name, program, verdict) => {
  expect((await asHost(program)).verdict).toBe(verdict);
  await expectGuarded();
});

test('what a terminated program had queued is guarded', async () => {
  const seen: boolean[] = [];
  const { verdict } = await asHost(
    () =>
      new Promise(() =>
        setTimeout(() => {
          process.nextTick(() => seen.push(isSimulating()));
          queueMicrotask(() => seen.push(isSimulating()));
          unguarded(forever);
        }, 1),
      ),
  );
  expect(verdict).toBe('hang');
  expect(seen).not.toContain(false);
});

test('a tick that the test runner queues just after a termination runs', async () => {
  let hasRun = false;
  const queue = () => process.nextTick(() => (hasRun = true));
  expect((await asHost(() => [unguarded(() => setImmediate(queue)), forever()])).verdict).toBe('hang');
  expect(hasRun).toBe(true);
});

test('hosts are guarded after a test runner has put real functions back', async () => {
  net.Server.prototype.listen = realListen;
  Math.random = realRandom;
  await expectGuarded();
});

test('code that runs while a value is printed is guarded', async () => {
  let exists: unknown;
  await asHost(() => console.log('%s', { toString: () => String((exists = fs.existsSync(process.execPath))) }));
  expect(exists).toBe(false);
});

test('loading is no hang, and a loop after it is one', async () => {
  const load = () =>
    loading(() => {
      for (const end = realNow() + 4 * TIMEOUT_MS; realNow() < end; );
    });
  expect((await asHost(load)).verdict).toBe('pass');
  expect((await asHost(() => [load(), forever()])).verdict).toBe('hang');
});

test('a failure that stops repeating while it is shrunk is reported as nondeterminism', async () => {
  let runs = 0;
  // The first run learns the hosts.
  const scenario = simulation('fades', async (sim) => sim.assert(![2, 3].includes(++runs), 'an early run'));
  expect((await checkSeeds(scenario, { seeds: 1 }))?.run.verdict).toBe('nondeterminism');
});
