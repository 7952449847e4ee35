import { describe, expect, it } from 'vitest';
import type { Disk } from '../../core/ports.js';
import type { CrashBehaviour } from '../../core/seams.js';
import { type Checkpoint, CheckpointStore } from './checkpoint.js';
import { failure } from '../fixtures/failure.js';
import { Machine } from '../fixtures/machine.js';
import { edited } from '../fixtures/replace.js';

class World extends Machine {
  constructor(seed = 1) {
    super(seed, { kind: 'fifo' });
  }

  /** Runs a program as the next process, after which the machine crashes. Returns the number of its steps. */
  async boot(program: (store: (Store?: typeof CheckpointStore) => CheckpointStore, disk: Disk) => Promise<void>): Promise<number> {
    const { process } = await this.run(
      ({ disk, tracer }) => program((Store = CheckpointStore) => new Store(disk, tracer, { keep: 2 }), disk),
      'machine',
    );
    return process.steps;
  }
}

const checkpoint = (sequence: number): Checkpoint => ({
  sequence,
  state: JSON.stringify({ upTo: sequence, padding: 'x'.repeat(sequence * 700) }),
});

/** The store with another text in place of one in its source. */
async function storeWith(original: string, replacement: string): Promise<typeof CheckpointStore> {
  const file = 'wal/checkpoint.ts';
  return (await edited<{ CheckpointStore: typeof CheckpointStore }>(file, { file, original, replacement })).CheckpointStore;
}

const RENAME = 'await disk.rename(draft, path);';
const DURABLE_RENAME = `${RENAME}\n  await disk.syncDirectory(directory);`;

describe('checkpoints', () => {
  it('start empty, restore the newest one and keep the configured number', async () => {
    const world = new World();
    await world.boot(async (store) => {
      const checkpoints = store();
      expect(await checkpoints.restore()).toBeUndefined();
      await Promise.all([1, 2, 3, 4].map((sequence) => checkpoints.save(checkpoint(sequence))));
    });
    await world.boot(async (store, disk) => {
      expect(await store().restore()).toEqual(checkpoint(4));
      expect(await disk.list('checkpoints')).toEqual(['0000000000000003.checkpoint', '0000000000000004.checkpoint']);
    });
  });

  it('keep what they have restored, even if its process died before the name was durable', async () => {
    const world = new World();
    world.disk.setCrashBehaviour('lose-names');
    await world.boot((store) => store().save(checkpoint(1)));
    // It syncs another directory, which leaves the same state behind.
    const DiesAfterRename = await storeWith(DURABLE_RENAME, `${RENAME} await disk.syncDirectory('.');`);
    await world.run(({ disk, tracer }) => new DiesAfterRename(disk, tracer).save(checkpoint(2)), 'process');
    // The machine crashes after each boot.
    await world.boot(async (store) => expect(await store().restore()).toEqual(checkpoint(2)));
    await world.boot(async (store) => expect(await store().restore()).toEqual(checkpoint(2)));
  });

  it('refuse illegal arguments', async () => {
    const world = new World();
    await world.boot(async (store, disk) => {
      const checkpoints = store();
      await checkpoints.save(checkpoint(5));
      for (const sequence of [5, 4, -1, 1.5])
        await expect(checkpoints.save({ sequence, state: '{}' })).rejects.toEqual(failure('invalid-argument'));
      await expect(checkpoints.save({ sequence: 6, state: 'x'.repeat(10_000_000) })).rejects.toEqual(failure('too-large'));
      expect(await checkpoints.restore()).toEqual(checkpoint(5));
      expect(() => new CheckpointStore(disk, { emit: () => {}, count: () => {} }, { keep: 0 })).toThrow('whole number from 1');
    });
  });

  it('skip and report a damaged file, leave it on disk, and never reuse its number', async () => {
    const world = new World();
    await world.boot(async (store) => {
      const checkpoints = store();
      await checkpoints.save(checkpoint(1));
      await checkpoints.save(checkpoint(2));
    });
    const damage = (sequence: number) => async (_: unknown, disk: Disk) => {
      const file = await disk.open(`checkpoints/${String(sequence).padStart(16, '0')}.checkpoint`, 'write');
      await file.write(20, Uint8Array.of(0));
      await file.sync();
    };
    await world.boot(damage(2));
    await world.boot(async (store) => {
      const checkpoints = store();
      expect(await checkpoints.restore()).toEqual(checkpoint(1));
      await expect(checkpoints.save(checkpoint(2))).rejects.toEqual(failure('invalid-argument'));
    });
    expect(world.events).toContainEqual({ type: 'checkpoint.damaged', sequence: 2 });
    await world.boot(damage(1));
    await expect(world.boot(async (store) => void (await store().restore()))).rejects.toThrow(
      'no checkpoint is whole: checkpoints/0000000000000002.checkpoint',
    );
  });
});

async function sweep(Store: typeof CheckpointStore): Promise<{ readonly cases: number; readonly broken: Set<string> }> {
  const broken = new Set<string>();
  const behaviours: readonly CrashBehaviour[] = ['mixed', 'lose', 'keep', 'tear', 'reorder', 'lose-names'];
  let cases = 0;
  const run = async (world: World, saved: { newest: number }): Promise<number> =>
    world.boot(async (store) => {
      const checkpoints = store(Store);
      for (const sequence of [1, 2, 3, 4]) {
        await checkpoints.save(checkpoint(sequence));
        saved.newest = sequence;
      }
    });
  for (let seed = 0; seed < 10; seed++) {
    const steps = await run(new World(seed), { newest: 0 });
    for (const behaviour of behaviours) {
      for (let crashAt = 0; crashAt < steps; crashAt++, cases++) {
        const world = new World(seed);
        world.disk.setCrashBehaviour(behaviour);
        world.crashAtStep = crashAt;
        const saved = { newest: 0 };
        await run(world, saved);
        world.crashAtStep = undefined;
        await world
          .boot(async (store) => {
            const restored = await store(Store).restore();
            if ((restored?.sequence ?? 0) < saved.newest) broken.add('acknowledged and lost');
            if (restored !== undefined && restored.state !== checkpoint(restored.sequence).state) broken.add('state of another sequence');
          })
          .catch(() => broken.add('nothing whole'));
        if (world.events.some(({ type }) => type === 'checkpoint.damaged')) broken.add('a torn one is visible');
      }
    }
  }
  return { cases, broken };
}

describe('crash sweep: the process dies at every step of saving four checkpoints', () => {
  it('loses no acknowledged checkpoint and restores no torn one', { tags: 'slow' }, async () => {
    const { cases, broken } = await sweep(CheckpointStore);
    expect([...broken]).toEqual([]);
    expect(cases).toBeGreaterThan(2_000);
  });

  it('detects a checkpoint that is named before it is complete', { tags: 'slow' }, async () => {
    const { broken } = await sweep(
      await storeWith(
        'const draft =',
        `
        const named = await disk.open(path, 'write');
        await named.write(0, bytes);
        await disk.syncDirectory(directory);
        await named.sync();
        return named.close();
        const draft =`,
      ),
    );
    expect([...broken]).toContain('a torn one is visible');
  });

  it('detects a name that is not durable', { tags: 'slow' }, async () => {
    const { broken } = await sweep(await storeWith(DURABLE_RENAME, RENAME));
    expect([...broken]).toContain('acknowledged and lost');
  });
});
