/** The size of a log, and what a clean-up frees. */
import { describe, expect, it } from 'vitest';
import { KelpieError } from '../values/errors.js';
import { failure } from '../fixtures/failure.js';
import { echo, request, World } from '../fixtures/wal-world.js';
import { type Apply, Wal } from './wal.js';

const later: Apply = () => Promise.reject(new KelpieError('timeout', 'not now'));

describe('a write-ahead log', () => {
  it.each([
    ['that holds as much as one segment', { segmentBytes: 3_000, bytesMax: 3_000 }, 'p'.repeat(100)],
    ['that one large answer has filled', { segmentBytes: 1_000, bytesMax: 3_000 }, 'p'],
  ])('makes room in a log %s', async (_, options, payload) => {
    const world = new World();
    await world.boot(async ({ open }) => {
      const wal = await open({ ...options, keptMicros: 0 });
      const answer: Apply = async ({ id }) => JSON.stringify(payload.length === 1 && id === 3 ? 'r'.repeat(4_000) : '');
      const fill = async (): Promise<number> => {
        for (let i = 0; ; i++) {
          try {
            await wal.execute(request(`k${i}`, payload), answer);
          } catch (error) {
            expect(error).toEqual(failure('overloaded'));
            return i;
          }
        }
      };
      expect(await fill()).toBeGreaterThan(2);
      await wal.cleanup();
      expect((await wal.execute(request('next', payload), answer)).status).toBe('complete');
    });
  });

  it('ends a cleanup although its pending entries need several segments', async () => {
    await new World().boot(async ({ open }) => {
      const wal = await open({ segmentBytes: 1, keptMicros: 0 });
      for (const key of ['a', 'b']) await expect(wal.execute(request(key), later)).rejects.toEqual(failure('timeout'));
      await wal.cleanup();
      expect(wal.pending().map(({ key }) => key)).toEqual(['a', 'b']);
    });
  });

  it('copies a pending entry out of its only segment when it is full', async () => {
    let pending: string[] = [];
    await new World().boot(async ({ open }) => {
      const wal = await open({ bytesMax: 3_000, keptMicros: 0 });
      await expect(wal.execute(request('a'), later)).rejects.toEqual(failure('timeout'));
      await wal.execute(request('large', 'p'.repeat(2_000)), echo);
      await expect(wal.execute(request('next'), echo)).rejects.toEqual(failure('overloaded'));
      await wal.cleanup();
      pending = wal.pending().map(({ key }) => key);
    });
    expect(pending).toEqual(['a']);
  });

  it('frees space when its only segment holds nothing but the end of a removed entry', async () => {
    const world = new World();
    await world.boot(async ({ open }) => {
      // Every batch has its own segment, so an answer is in another segment than its operation.
      const wal = await open({ segmentBytes: 1, bytesMax: 3_000, keptMicros: 0 });
      await wal.execute(request('large'), async () => JSON.stringify('r'.repeat(4_000)));
      await wal.cleanup();
      expect(wal.find('large')).toBeUndefined();
      await expect(wal.execute(request('next'), echo)).rejects.toEqual(failure('overloaded'));
      await wal.cleanup();
      expect((await wal.execute(request('next'), echo)).status).toBe('complete');
    });
  });

  it.each([3_600_000_000, -3_600_000_000])('keeps an entry for its time, although the wall clock jumps by %d us', async (jump) => {
    const kept: boolean[] = [];
    await new World().run(async ({ disk, clock, tracer }) => {
      let offset = 0;
      const jumping = { ...clock, monotonicMicros: () => clock.monotonicMicros(), wallMicros: () => clock.wallMicros() + offset };
      const open = () => Wal.open(disk, jumping, tracer, { segmentBytes: 1, keptMicros: 1_000_000 });
      const first = await open();
      await first.execute(request('a'), echo);
      await first.close();
      offset = jump;
      const wal = await open();
      for (const micros of [0, 1_000_000]) {
        await clock.sleep(micros);
        await wal.cleanup();
        kept.push(wal.find('a') !== undefined);
      }
    }, 'process');
    expect(kept).toEqual([true, false]);
  });

  it('copies a pending entry out of the oldest segment, however young, and keeps its place in the order', async () => {
    const world = new World();
    await world.boot(async ({ open }) => {
      const busy: Apply = () => Promise.reject(new KelpieError('overloaded', 'a test'));
      const first = await open({ segmentBytes: 1 });
      await first.execute(request('oldest'), busy).catch(() => {});
      await first.execute(request('ended'), echo);
      await first.execute(request('newest'), busy).catch(() => {});
      await first.cleanup();
      expect(world.events).toContainEqual(expect.objectContaining({ type: 'wal.cleanup', carried: 1 }));
      await first.close();
      expect((await open()).pending().map(({ key }) => key)).toEqual(['oldest', 'newest']);
    });
  });

  it('counts waiting records towards its size', async () => {
    const world = new World();
    await world.boot(async ({ open }) => {
      const wal = await open({ bytesMax: 2_000 });
      const payload = 'p'.repeat(300);
      const ends = await Promise.allSettled(Array.from({ length: 20 }, (_, i) => wal.execute(request(`k${i}`, payload), echo)));
      const taken = ends.filter(({ status }) => status === 'fulfilled').length;
      expect(taken).toBeGreaterThan(2);
      expect(taken * payload.length).toBeLessThan(2_000);
    });
  });

  it('has nothing pending after a clean-up and a restart when everything had ended before', async () => {
    const world = new World();
    const options = { segmentBytes: 300, keptMicros: 0 };
    await world.boot(async ({ open }) => {
      const wal = await open(options);
      for (let i = 0; i < 8; i++) await wal.execute(request(`k${i}`), echo);
      await wal.cleanup();
    });
    const applied: string[] = [];
    await world.boot(async ({ open }) => {
      const wal = await open(options);
      await wal.replay(async ({ key }) => JSON.stringify(applied.push(key)));
    });
    expect(world.events.some(({ type }) => type === 'wal.cleanup')).toBe(true);
    expect(applied).toEqual([]);
  });
});
