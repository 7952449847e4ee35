/** Calls of the functions that a module exports, by hand and by a workload. */
import { expect, test } from 'vitest';
import { callExport, check, OperationFailed, simulation, workload } from '../../runner/entries/index.js';

const REGISTER = './fixtures/callable/register.mjs';
const FUNCTIONS = './fixtures/callable/functions.cjs';

const register = (file: string, options: object) =>
  workload('register', { guarantee: 'register', faults: 'none', operations: 20 }, (sim) => {
    sim.host('a', file, options);
    return { nodes: ['a'] };
  });

test('a workload calls the exports of its nodes', () => check(register(REGISTER, { callable: true }), { seeds: 1 }));

test('a workload calls the methods of an instance that is the default export', async () => {
  const scenario = workload('ids', { guarantee: 'unique-ids', faults: 'none', operations: 4 }, (sim) => {
    sim.host('a', './fixtures/callable/instance.mjs', { callable: true });
    return { nodes: ['a'] };
  });
  await check(scenario, { seeds: 1 });
});

test.each<[string, string, object, RegExp]>([
  ['a wrong optional operation', REGISTER, { callable: true, env: { BUG: 'blind' } }, /is impossible/],
  ['a missing export', FUNCTIONS, { callable: true }, /must export a function 'read'; it exports next, echo/],
  ['a host that is not callable', REGISTER, {}, /start them with \{ callable: true \}/],
])('a workload reports %s', async (_, file, options, message) => {
  await expect(check(register(file, options), { seeds: 3 })).rejects.toThrow(message);
});

test('a call shares the fate of its process', async () => {
  const scenario = simulation('calls', async (sim) => {
    const server = sim.host('a', FUNCTIONS, { callable: true });
    await server.listening();
    await sim.host('b', FUNCTIONS, { callable: true, machine: 'a' }).listening();
    await sim.host('client', async (host) => {
      const call = (name: string, ...args: unknown[]) => callExport({ node: 'a' }, name, ...args).catch((error: unknown) => error);
      const values = [new Set([1]), new Map([['k', Number.NaN]]), { text: 'é' }];
      expect(await call('echo', ...values)).toEqual(values);
      expect(await call('fail')).toBeInstanceOf(OperationFailed);

      server.pause();
      const held = call('next');
      expect(await Promise.race([held, host.sleep(2_000)])).toBeUndefined();
      server.resume();
      expect(await held).toBe(1);
      expect(await callExport({ node: 'b' }, 'next')).toBe(1);

      const cut = call('never');
      await host.sleep(1_000);
      server.crash();
      expect(await cut).toBeInstanceOf(TypeError);
      expect(String(await call('next'))).toContain('a takes no calls');
      server.restart();
      await server.listening();
      expect(await call('next')).toBe(1);
    }).finished;
  });
  await check(scenario, { seeds: 1 });
});
