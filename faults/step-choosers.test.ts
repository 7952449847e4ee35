import { open, readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { check, simulation } from '../runner/entries/index.js';

/** A client repeats a write that has no response, and then makes the next one. Only a late first copy can undo that. */
const overwrites = (options, ignoresOld) =>
  simulation('overwrites', options, async (sim) => {
    let stored = 0;
    sim.host('store', (host) => host.handle((value) => (stored = ignoresOld ? Math.max(stored, value) : value)));
    await sim.host('client', async (host) => {
      const write = (value) => host.request('store', value, { timeoutMs: 500 }).catch(() => write(value));
      for (const value of [1, 2, 3]) await write(value);
      await host.sleep(20_000);
    }).finished;
    expect(stored).toBe(3);
  });

test('a straggler arrives after its retry, and after later requests', async () => {
  const options = { faults: ['network/stragglers'] };
  await expect(check(overwrites(options, false), { seeds: 20 })).rejects.toThrow('network/late-message');
  await check(overwrites(options, true), { seeds: 20 });
});

/** A server that finds its file at a start trusts it, and says so. That is wrong only if the file's first writer died before its sync. */
const recovers = (options, syncsAgain) =>
  simulation('recovers', options, async (sim) => {
    let wasPromised = false;
    let isBroken = false;
    sim.host('server', async (host) => {
      const isFound = (await readFile('/data', 'utf8').catch(() => '')) === 'x';
      isBroken ||= wasPromised && !isFound;
      const file = await open('/data', 'a');
      await (await open('/', 'r')).sync();
      if (!isFound) await file.write('x');
      if (!isFound || syncsAgain) await file.sync();
      wasPromised = true;
      for (;;) await host.sleep(100);
    });
    await sim.sleep(20_000);
    expect(isBroken).toBe(false);
  });

test('a power loss during a recovery takes what the killed process had not synced', async () => {
  const options = { faults: ['crash/during-recovery'] };
  await expect(check(recovers(options, false), { seeds: 100 })).rejects.toThrow('crash/kill-process');
  await check(recovers(options, true), { seeds: 100 });
});
