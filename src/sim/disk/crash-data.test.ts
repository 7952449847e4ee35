/** Every outcome of a crash for data is legal, and every legal outcome occurs. The brute force of `legal.ts` is the oracle. */
import { describe, expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import { type Disk, type DiskFile, type Random, readFully } from '../../core/ports.js';
import { randomOf } from '../random.js';
import type { CrashBehaviour, DiskVerdict, SeamEvent } from '../../core/seams.js';
import { type FileStep, legalContents } from './fixtures/legal.js';
import { contentOf, failing, Rig } from './fixtures/rig.js';

/** Creates an empty, durable file before the steps. */
async function durableFile(disk: Disk): Promise<DiskFile> {
  const file = await disk.open('f', 'create');
  await disk.syncDirectory('.');
  return file;
}

function doStep(file: DiskFile, step: FileStep): Promise<unknown> {
  switch (step.kind) {
    case 'write':
      return file.write(step.offset, new Uint8Array(step.length).fill(step.fill));
    case 'truncate':
      return file.truncate(step.length);
    case 'sync':
      return file.sync();
    case 'failed-sync':
      return failing(file.sync());
  }
}

/** The content of a file after these steps and a crash. The last step is still pending if `inFlight`. */
async function afterCrash(seed: number, steps: readonly FileStep[], inFlight: boolean, behaviour?: CrashBehaviour): Promise<string> {
  let doing: FileStep['kind'] | undefined;
  const answer = (event: SeamEvent): DiskVerdict | undefined =>
    event.seam === 'disk' && event.operation === 'sync' && doing === 'failed-sync' ? { kind: 'fail-and-forget' } : undefined;
  const rig = new Rig({ seed, judge: { seam: 'disk', answer } });
  rig.disk.setCrashBehaviour(behaviour);
  let content = '';
  await rig.run(
    {
      run: async (disk) => {
        const file = await durableFile(disk);
        for (const [index, step] of steps.entries()) {
          doing = step.kind;
          const done = doStep(file, step);
          if (index < steps.length - 1 || !inFlight) await done;
        }
      },
    },
    {
      run: async (disk) => {
        content = (await contentOf(disk, 'f')).toHex();
        const file = await disk.open('f', 'write');
        const length = await file.size();
        await file.truncate(length + 3_000);
        // Bytes beyond the end of a file do not count.
        expect((await readFully(file, length, 3_000)).toHex()).toBe('00'.repeat(3_000));
      },
    },
  );
  return content;
}

function randomSteps(random: Random, count: number): FileStep[] {
  return Array.from({ length: count }, (_, index): FileStep => {
    const kind = random.int(11);
    if (kind === 0) return { kind: 'sync' };
    if (kind === 10) return { kind: 'failed-sync' };
    if (kind <= 2) return { kind: 'truncate', length: random.int(8) * 256 };
    return { kind: 'write', offset: random.int(6) * 256, length: (1 + random.int(4)) * 256, fill: index + 1 };
  });
}

const BEHAVIOURS: readonly (CrashBehaviour | undefined)[] = [undefined, 'mixed', 'lose', 'keep', 'tear', 'reorder', 'lose-names'];

describe('data after a crash', () => {
  test('is legal at every step of random programs, with every crash behaviour', { tags: 'slow' }, async () => {
    const random = randomOf(1);
    let cases = 0;
    for (let program = 0; program < scaled(160); program++) {
      const steps = randomSteps(random, 4);
      for (let done = 0; done <= steps.length; done++) {
        const before = steps.slice(0, done);
        const legal = legalContents(before);
        for (const [index, behaviour] of BEHAVIOURS.entries()) {
          const seen = await afterCrash(program * 100 + index, before, false, behaviour);
          if (!legal.has(seen)) expect.fail(`program ${JSON.stringify(before)} with ${behaviour} left ${seen}`);
          cases++;
        }
        const next = steps[done];
        if (next === undefined) continue;
        // A pending step was carried out or not. If it was, it may be kept, lost or torn like any other.
        const both = new Set([
          ...legal,
          ...legalContents(next.kind === 'sync' || next.kind === 'failed-sync' ? before : [...before, next]),
        ]);
        for (let seed = 0; seed < 4; seed++) {
          const seen = await afterCrash(program * 100 + seed, [...before, next], true);
          if (!both.has(seen)) expect.fail(`program ${JSON.stringify(before)}, then ${JSON.stringify(next)} in flight, left ${seen}`);
          cases++;
        }
      }
    }
    expect(cases).toBeGreaterThan(scaled(7_000));
  });

  const small: Readonly<Record<string, readonly FileStep[]>> = {
    'two appends in one sector': [
      { kind: 'write', offset: 0, length: 100, fill: 1 },
      { kind: 'write', offset: 100, length: 100, fill: 2 },
    ],
    'an append over sector bounds': [
      { kind: 'write', offset: 0, length: 300, fill: 1 },
      { kind: 'sync' },
      { kind: 'write', offset: 300, length: 900, fill: 2 },
    ],
    'two overwrites that share a sector': [
      { kind: 'write', offset: 0, length: 1536, fill: 1 },
      { kind: 'sync' },
      { kind: 'write', offset: 0, length: 768, fill: 2 },
      { kind: 'write', offset: 512, length: 512, fill: 3 },
    ],
    'a truncation and a shorter rewrite': [
      { kind: 'write', offset: 0, length: 1024, fill: 1 },
      { kind: 'sync' },
      { kind: 'truncate', length: 0 },
      { kind: 'write', offset: 0, length: 600, fill: 2 },
    ],
    'an append over pages and a sync that fails': [
      { kind: 'write', offset: 0, length: 2048, fill: 1 },
      { kind: 'sync' },
      { kind: 'write', offset: 1024, length: 9216, fill: 2 },
      { kind: 'failed-sync' },
    ],
    'a sync that fails, and a later one': [
      { kind: 'write', offset: 0, length: 4608, fill: 1 },
      { kind: 'failed-sync' },
      { kind: 'write', offset: 512, length: 512, fill: 2 },
      { kind: 'sync' },
    ],
    'a truncation in the middle of a sector': [
      { kind: 'write', offset: 0, length: 1024, fill: 1 },
      { kind: 'truncate', length: 700 },
      { kind: 'truncate', length: 900 },
    ],
  };
  for (const [title, steps] of Object.entries(small)) {
    test(`reaches every legal outcome of ${title}`, async () => {
      const legal = legalContents(steps);
      const missing = new Set(legal);
      expect(missing.size).toBeGreaterThan(3);
      for (let seed = 0; missing.size > 0 && seed < 5_000; seed++) {
        const seen = await afterCrash(seed, steps, false);
        expect(legal).toContain(seen);
        missing.delete(seen);
      }
      expect([...missing]).toEqual([]);
    });
  }

  test("with 'lose' is the durable data, with 'keep' all data, with 'reorder' a later write without an earlier one", async () => {
    const steps: FileStep[] = [
      { kind: 'write', offset: 0, length: 1536, fill: 1 },
      { kind: 'sync' },
      { kind: 'write', offset: 0, length: 512, fill: 2 },
      { kind: 'write', offset: 512, length: 512, fill: 3 },
      { kind: 'write', offset: 1024, length: 512, fill: 4 },
    ];
    const fills = async (seed: number, behaviour: CrashBehaviour): Promise<string> => {
      const content = Buffer.from(await afterCrash(seed, steps, false, behaviour), 'hex');
      return [0, 512, 1024].map((at) => content[at]).join('');
    };
    for (let seed = 0; seed < 50; seed++) {
      expect(await fills(seed, 'lose')).toBe('111');
      expect(await fills(seed, 'keep')).toBe('234');
      expect(['131', '114', '134', '214', '114']).toContain(await fills(seed, 'reorder'));
    }
    const torn = new Set<string>();
    for (let seed = 0; seed < 50; seed++) {
      const write: FileStep = { kind: 'write', offset: 0, length: 2048, fill: 9 };
      torn.add(await afterCrash(seed, [{ kind: 'truncate', length: 2048 }, { kind: 'sync' }, write], false, 'tear'));
    }
    expect(torn.size).toBeGreaterThan(8);
  });

  test('is durable if it was written before a sync was called, and not if later', async () => {
    const outcomes = new Set<string>();
    for (let seed = 0; seed < 60; seed++) {
      const rig = new Rig({ seed });
      rig.disk.setCrashBehaviour('lose');
      await rig.run(
        {
          run: async (disk) => {
            const file = await durableFile(disk);
            await file.write(0, Uint8Array.of(1));
            const syncing = file.sync();
            await file.write(0, Uint8Array.of(2));
            await file.write(512, Uint8Array.of(3));
            await syncing;
          },
        },
        { run: async (disk) => void outcomes.add((await contentOf(disk, 'f')).toHex()) },
      );
    }
    expect([...outcomes]).toEqual(['01']);
  });
});
