/** The test of generated calls that `init` writes: a pool that is correct, to be replaced with the user's own API. */

export const CALLS_TEST = `import { simTest } from 'kelpie-dst/vitest';
import { expect } from 'vitest';

// Replace this pool with your own API. The guide is node_modules/kelpie-dst/docs/simulations/generated-calls.md.
function createPool<T>(connect: () => Promise<T>, max: number) {
  const idle: T[] = [];
  const waiting: (() => void)[] = [];
  let size = 0;
  return {
    async acquire(): Promise<T> {
      while (idle.length === 0 && size >= max) await new Promise<void>((wake) => waiting.push(wake));
      if (idle.length > 0) return idle.pop() as T;
      size++;
      try {
        return await connect();
      } catch (error) {
        size--;
        waiting.shift()?.(); // Delete this line to see a failure.
        throw error;
      }
    },
    release(connection: T): void {
      idle.push(connection);
      waiting.shift()?.();
    },
  };
}

simTest('the pool serves every caller', async (sim) => {
  // The seed picks the options, the calls and their timing, and makes callbacks slow or fail.
  const calls = sim.calls();
  const { max } = calls.options({ max: [1, 2, 3] });
  let opened = 0;
  const connect = calls.callback('connect', { result: () => ({ id: ++opened }) });
  const pool = createPool(connect, max);
  const held = calls.handles<{ id: number }>((connection) => pool.release(connection));

  await calls.run({
    async acquire() {
      const connection = await pool.acquire();
      expect(held.items).not.toContain(connection);
      return held.add(connection);
    },
    release: [held, (connection) => pool.release(connection)],
  });
  expect(opened).toBeLessThanOrEqual(max);
});
`;
