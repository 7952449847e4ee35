/** Files of ordinary programs meet crashes, full disks, and the verdicts of faults. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import { inOneIncarnation, judged, outcomesOf, Rig, type RigOptions } from '../../sim/disk/fixtures/rig.js';
import type { CrashBehaviour, DiskOperation, DiskVerdict } from '../../core/seams.js';
import { type Fs, fsOf } from './fixtures/both.js';
import { anyStep, outcomes, treeOf } from './fixtures/calls.js';
import { simulatedFs } from './simulated-fs.js';

type Program = (fs: Fs) => unknown;

/** Runs programs one after another, with a power loss after each. */
async function withPowerLosses(rig: Rig, ...programs: readonly Program[]): Promise<void> {
  await rig.run(
    ...programs.map((program) => ({
      run: async (disk: Parameters<typeof fsOf>[1], owner: Parameters<typeof fsOf>[2]) => void (await program(fsOf(rig, disk, owner))),
    })),
  );
}

const contentOf = (fs: Fs, path: string): string => (fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : 'missing');

/** What a program leaves behind after a power loss, in runs with different seeds. */
async function remains(program: Program, seeds = 40, behaviour?: CrashBehaviour): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  for (let seed = 0; seed < seeds; seed++) {
    const rig = new Rig({ seed });
    rig.disk.setCrashBehaviour(behaviour);
    await withPowerLosses(rig, program, (fs) => seen.add(contentOf(fs, 'f')));
  }
  return seen;
}

/** Makes the names in a directory durable, or the data of a file. */
function sync(fs: Fs, path: string): void {
  const fd = fs.openSync(path, 'r');
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

describe('after a power loss', () => {
  test('a file that was not synced may be whole, missing, empty or torn', async () => {
    const text = 'x'.repeat(2_000);
    const seen = await remains((fs) => fs.writeFileSync('f', text), 200);
    expect(seen).toContain(text);
    expect(seen).toContain('missing');
    expect([...seen].some((content) => content !== 'missing' && content.length < text.length)).toBe(true);
  });

  test('a file whose data and name were synced is there, in every form of the functions', async () => {
    const forms: readonly Program[] = [
      (fs) => {
        const fd = fs.openSync('f', 'w');
        fs.writeSync(fd, 'kept');
        fs.fsyncSync(fd);
        sync(fs, '.');
      },
      async ({ promises }) => {
        const handle = await promises.open('f', 'w');
        await handle.writeFile('kept');
        await handle.sync();
        const directory = await promises.open('.');
        await directory.sync();
      },
      (fs) =>
        new Promise<void>((resolve) => {
          fs.createWriteStream('f', { flush: true })
            .end('kept', () => undefined)
            .on('close', () => {
              sync(fs, '.');
              resolve();
            });
        }),
      (fs) => {
        fs.appendFileSync('f', 'kept', { flag: 'as' });
        sync(fs, '.');
      },
      (fs) => {
        fs.writeFileSync('f', Buffer.from('kept'), { flush: true });
        sync(fs, '.');
      },
    ];
    for (const form of forms) expect([...(await remains(form))]).toEqual(['kept']);
  });

  test('a synced file without a synced name may be missing, but is never torn', async () => {
    const seen = await remains((fs) => fs.writeFileSync('f', 'kept', { flush: true }));
    expect([...seen].sort()).toEqual(['kept', 'missing']);
  });

  test('a synced file that replaces another leaves one of both', async () => {
    const seen = await remains((fs) => {
      fs.writeFileSync('f', 'old', { flush: true });
      sync(fs, '.');
      fs.writeFileSync('new', 'new', { flush: true });
      fs.renameSync('new', 'f');
    });
    expect([...seen].sort()).toEqual(['new', 'old']);
  });

  test('modes, links and the working directory remain', async () => {
    const rig = new Rig();
    rig.disk.setCrashBehaviour('lose');
    const seen: unknown[] = [];
    await withPowerLosses(
      rig,
      (fs) => {
        fs.writeFileSync('f', 'x', { mode: 0o600, flush: true });
        fs.symlinkSync('f', 'l');
        fs.linkSync('f', 'second');
        sync(fs, '.');
        fs.unlinkSync('second');
      },
      (fs) => seen.push(fs.readFileSync('l', 'utf8'), fs.statSync('f').nlink, fs.statSync('l').mode & 0o777, fs.readdirSync('/app')),
    );
    expect(seen).toEqual(['x', 2, 0o600, ['f', 'l', 'second']]);
  });

  test('everything is there after random calls, if all of it was synced or the crash loses nothing', async () => {
    const syncAll = (fs: Fs, at: string): void => {
      for (const entry of fs.readdirSync(at, { withFileTypes: true })) {
        const path = `${at}/${entry.name}`;
        if (entry.isDirectory()) syncAll(fs, path);
        if (entry.isFile()) sync(fs, path);
      }
      sync(fs, at);
    };
    await fc.assert(
      fc.asyncProperty(fc.array(anyStep, { minLength: 5, maxLength: 40 }), fc.boolean(), async (steps, synced) => {
        const rig = new Rig();
        rig.disk.setCrashBehaviour(synced ? 'lose' : 'keep');
        const seen: unknown[] = [];
        const see = (fs: Fs): void => void seen.push([treeOf(fs), rig.disk.usedBytes()]);
        await withPowerLosses(
          rig,
          async (fs) => {
            await outcomes(fs, 'sync', steps);
            if (synced) syncAll(fs, '/');
            see(fs);
          },
          see,
        );
        expect(seen[1]).toEqual(seen[0]);
      }),
      { numRuns: scaled(300), seed: 1 },
    );
  });

  test('installed files are there from the start, and keep what a program made of them', async () => {
    const rig = new Rig();
    rig.disk.setCrashBehaviour('lose');
    const seen: unknown[] = [];
    const start = (disk: Parameters<typeof fsOf>[1]): Fs =>
      simulatedFs({
        disk,
        workingDirectory: () => '/app/data',
        clock: { wallMicros: () => 0 },
        installed: { '/app/page.html': 'page', '/app/data/x': 'x' },
      });
    await rig.run(
      {
        run: async (disk) => {
          const fs = start(disk);
          seen.push(fs.readFileSync('../page.html', 'utf8'), fs.readFileSync('x', 'utf8'));
          fs.writeFileSync('x', 'new', { flush: true });
          fs.rmSync('/app/page.html');
        },
      },
      { run: async (disk) => void seen.push(start(disk).readFileSync('x', 'utf8'), start(disk).readdirSync('/', { recursive: true })) },
    );
    expect(seen).toEqual(['page', 'x', 'new', ['app', 'tmp', 'app/data', 'app/page.html', 'app/data/x']]);
  });

  test('the end of a process alone loses nothing that was written', async () => {
    const rig = new Rig();
    await inOneIncarnation(rig, async (disk, owner) => fsOf(rig, disk, owner).writeFileSync('f', 'kept'));
    expect(await inOneIncarnation(rig, async (disk, owner) => contentOf(fsOf(rig, disk, owner), 'f'))).toBe('kept');
  });
});

/** Runs a program on a disk that answers with this verdict. */
async function underVerdict<T>(
  operation: DiskOperation,
  verdict: DiskVerdict,
  program: (fs: Fs) => Promise<T> | T,
): Promise<{ result: T; rig: Rig }> {
  const { rig, armed } = judged(operation, verdict);
  const result = await inOneIncarnation(rig, async (disk, owner) => {
    const fs = fsOf(rig, disk, owner);
    armed.now = false;
    fs.writeFileSync('f', '0123456789');
    armed.now = true;
    return program(fs);
  });
  return { result, rig };
}

const codeFrom = async (action: () => unknown): Promise<unknown> => {
  try {
    await action();
    return 'nothing';
  } catch (error) {
    return (error as NodeJS.ErrnoException).message;
  }
};

describe('faults reach every form of the functions', () => {
  test.each<[DiskOperation, DiskVerdict, Program, string]>([
    ['read', { kind: 'fail', code: 'EIO' }, (fs) => fs.readFileSync('f'), 'EIO: i/o error, read'],
    ['read', { kind: 'fail', code: 'EIO' }, (fs) => fs.promises.readFile('f'), 'EIO: i/o error, read'],
    ['write', { kind: 'fail', code: 'ENOSPC' }, (fs) => fs.appendFileSync('f', 'x'), 'ENOSPC: no space left on device, write'],
    ['write', { kind: 'fail', code: 'ENOSPC' }, (fs) => fs.promises.appendFile('f', 'x'), 'ENOSPC: no space left on device, write'],
    ['open', { kind: 'fail', code: 'EMFILE' }, (fs) => fs.openSync('f', 'r'), "EMFILE: too many open files, open 'f'"],
    ['rename', { kind: 'fail', code: 'EROFS' }, (fs) => fs.renameSync('f', 'g'), "EROFS: read-only file system, rename 'f' -> 'g'"],
    ['make-directory', { kind: 'fail', code: 'ENOSPC' }, (fs) => fs.mkdirSync('d'), "ENOSPC: no space left on device, mkdir 'd'"],
    ['list', { kind: 'fail', code: 'EIO' }, (fs) => fs.promises.readdir('.'), "EIO: i/o error, scandir '.'"],
    ['sync', { kind: 'fail-and-forget' }, (fs) => fs.fsyncSync(fs.openSync('f', 'r+')), 'EIO: i/o error, fsync'],
  ])('a failing %s (%j)', async (operation, verdict, program, message) => {
    const { result } = await underVerdict(operation, verdict, (fs) => codeFrom(() => program(fs)));
    expect(result).toBe(message);
  });

  test('a short write is reported by write and completed by writeFile', async () => {
    const { result } = await underVerdict('write', { kind: 'short', numerator: 1, denominator: 2 }, async (fs) => {
      const written = fs.writeSync(fs.openSync('g', 'w'), '12345678');
      await fs.promises.writeFile('f', 'abcdefgh');
      return [written, fs.readFileSync('f', 'utf8')];
    });
    expect(result).toEqual([4, 'abcdefgh']);
  });

  test('a slow disk delays only asynchronous functions', async () => {
    const { result } = await underVerdict('read', { kind: 'delay', micros: 5_000_000 }, async (fs) => {
      const times = [fs.statSync('f').mtimeMs];
      fs.readFileSync('f');
      fs.writeFileSync('sync', '');
      await fs.promises.readFile('f');
      fs.writeFileSync('later', '');
      return [...times, fs.statSync('sync').mtimeMs, fs.statSync('later').mtimeMs];
    });
    const [start = 0, afterSync = 0, afterWait = 0] = result;
    expect(afterSync).toBe(start);
    expect(afterWait - start).toBeGreaterThan(5_000);
  });

  test('a fault can kill the process within a synchronous call, and nothing that follows has an effect', async () => {
    for (const when of ['before', 'after'] as const) {
      const { rig, armed } = judged('write', { kind: 'crash', when });
      rig.disk.setCrashBehaviour('keep');
      const seen: string[] = [];
      await rig.run(
        {
          run: async (disk, owner) => {
            const fs = fsOf(rig, disk, owner);
            for (const path of ['f', 'g']) {
              expect(() => fs.writeFileSync(path, 'x')).toThrow('incarnation 1 of n1 has ended');
              armed.now = false;
            }
          },
        },
        { run: async (disk, owner) => void seen.push(contentOf(fsOf(rig, disk, owner), 'f'), contentOf(fsOf(rig, disk, owner), 'g')) },
      );
      expect(seen).toEqual([when === 'before' ? '' : 'x', 'missing']);
    }
  });

  test('a full disk refuses data until something is removed', async () => {
    const rig = new Rig({ disk: { bytesMax: 64 * 1024 } });
    const results = await inOneIncarnation(rig, async (disk, owner) => {
      const fs = fsOf(rig, disk, owner);
      fs.writeFileSync('big', Buffer.alloc(60 * 1024));
      const refused = await codeFrom(() => fs.writeFileSync('f', Buffer.alloc(8 * 1024)));
      const { bavail, bsize } = fs.statfsSync('.');
      fs.rmSync('big');
      fs.writeFileSync('f', 'fits');
      return [refused, bavail * bsize, fs.readFileSync('f', 'utf8')];
    });
    expect(results).toEqual(['ENOSPC: no space left on device, write', 0, 'fits']);
  });
});

test('one seed gives one course of events', async () => {
  const course = async (options: RigOptions): Promise<unknown> => {
    const rig = new Rig(options);
    const seen = await inOneIncarnation(rig, async (disk, owner) => {
      const fs = fsOf(rig, disk, owner);
      const files = ['a', 'b', 'c'].map(async (name) => {
        const handle = await fs.promises.open(name, 'w');
        await handle.writeFile(name);
        await handle.sync();
        await handle.close();
        return (await fs.promises.stat(name)).mtimeMs;
      });
      return [await Promise.all(files), fs.mkdtempSync('t-')];
    });
    return [seen, rig.kernel.now(), rig.kernel.traceHash(), outcomesOf(rig)];
  };
  const strategy = { kind: 'random' } as const;
  expect(await course({ seed: 7, strategy })).toEqual(await course({ seed: 7, strategy }));
  expect(await course({ seed: 7, strategy })).not.toEqual(await course({ seed: 8, strategy }));
});
