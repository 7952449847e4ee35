// @own-process It simulates, among tests that use real sockets.
import { expect, test } from 'vitest';
import { check, simulation } from '../../runner/entries/index.js';

test('a new data directory survives a loss of power', async () => {
  const crashing = simulation('new directory', { faults: 'none' }, async (sim) => {
    const node = sim.host('node', './fixtures/directory-user.ts');
    await sim.sleep(1_000);
    node.crash();
    node.restart();
    expect(await node.finished).toBe(0);
  });
  await check(crashing, { seeds: 12 });
});
