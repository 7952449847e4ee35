/** How file functions belong to their process: its events, its output and its end. */
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, test } from 'vitest';
import { inOneIncarnation, Rig } from '../../sim/disk/fixtures/rig.js';
import { fsOf } from './fixtures/both.js';
import { simulatedFs } from './simulated-fs.js';

test('callbacks run as their process, with the context of the caller', async () => {
  const rig = new Rig();
  const context = new AsyncLocalStorage<string>();
  await inOneIncarnation(rig, async (disk, owner) => {
    const fs = fsOf(rig, disk, owner);
    const seen = await new Promise((resolve) =>
      context.run('request 1', () => fs.writeFile('f', 'x', () => resolve([rig.kernel.current === owner, context.getStore()]))),
    );
    expect(seen).toEqual([true, 'request 1']);
  });
});

test('an error that a callback throws ends the process, not the function', async () => {
  const rig = new Rig();
  const calls: unknown[] = [];
  const run = inOneIncarnation(rig, (disk, owner) => {
    fsOf(rig, disk, owner).stat('/', (error) => {
      calls.push(error);
      throw new Error('thrown by the program');
    });
    return new Promise(() => {});
  });
  await expect(run).rejects.toThrow('thrown by the program');
  expect(calls).toEqual([null]);
});

test('nothing that a killed process began calls back', async () => {
  const rig = new Rig();
  const calls: string[] = [];
  await rig.run(
    {
      run: (disk, owner) => {
        const fs = fsOf(rig, disk, owner);
        fs.writeFile('f', 'x', () => calls.push('callback'));
        fs.promises
          .stat('/')
          .finally(() => calls.push('promise'))
          .catch(() => {});
        fs.createWriteStream('s')
          .on('close', () => calls.push('stream'))
          .end('x');
        rig.kernel.after(0, undefined, 'kill', () => rig.kernel.kill(owner, 'test'));
        return new Promise(() => {});
      },
    },
    { run: () => Promise.resolve() },
  );
  expect(calls).toEqual([]);
});

test('the standard streams belong to the process', async () => {
  const rig = new Rig();
  const printed: string[] = [];
  await inOneIncarnation(rig, async (disk) => {
    const print = (stream: string, bytes: Uint8Array): void => void printed.push(`${stream}: ${Buffer.from(bytes).toString()}`);
    const fs = simulatedFs({ disk, workingDirectory: () => '/', clock: { wallMicros: () => 0 }, print });
    fs.writeSync(1, 'one');
    fs.writeFileSync(2, 'two');
    await new Promise((resolve) => fs.write(1, 'three', resolve));
    fs.createWriteStream('', { fd: 2, autoClose: false }).write('four');
    expect([fs.readSync(0, Buffer.alloc(4)), fs.fstatSync(1).size]).toEqual([0, 0]);
    await fs.promises.stat('/');
    await fs.promises.stat('/');
  });
  expect(printed).toEqual(['stdout: one', 'stderr: two', 'stdout: three', 'stderr: four']);
});

test('the stack of an error begins where the program called', async () => {
  const rig = new Rig();
  const stacks = await inOneIncarnation(rig, async (disk, owner) => {
    const fs = fsOf(rig, disk, owner);
    const readNow = (): unknown => fs.readFileSync('missing');
    const readLater = async (): Promise<unknown> => await fs.promises.readFile('missing');
    const caught: string[] = [];
    for (const read of [readNow, readLater]) {
      try {
        await read();
      } catch (error) {
        caught.push(String((error as Error).stack));
      }
    }
    return caught;
  });
  expect(stacks[0]).toMatch(/^Error: ENOENT: no such file or directory, open 'missing'\n +at readNow /);
  expect(stacks[1]).toMatch(/^Error: ENOENT: no such file or directory, open 'missing'\n +at (?:async )?readLater /);
});
