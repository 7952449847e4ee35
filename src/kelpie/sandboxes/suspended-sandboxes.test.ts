import { expect, test } from 'vitest';
import { readFully, writeFully } from '../../core/ports.js';
import { type SandboxStage, sandboxCluster } from '../fixtures/sandbox-cluster.js';
import { fromUtf8, utf8 } from '../values/json.js';
import { sandboxRef } from './commands.js';
import { SECOND } from '../../core/time.js';

const SHORT_IDLE = { config: { idleMicros: 10 * SECOND } };

const filesOnDisk = ({ platformOf }: SandboxStage): Promise<readonly string[]> => platformOf('n1').disk.list('suspended');

async function suspend({ run, client, sleep }: SandboxStage, box = 'one', input = 'mine'): Promise<void> {
  await run(box, { input, portable: true });
  await client.invoke(sandboxRef(box), 'suspend', null);
  await sleep(SECOND);
}

/** The files that the next command finds, where they came from, and why the disk's were refused. */
async function resume({ run, eventLog }: SandboxStage) {
  const from = eventLog.length;
  const files = await run('one');
  const bodies = eventLog.slice(from).map(({ body }) => body);
  const source = bodies.some(({ type }) => type === 'kv.read') ? 'database' : 'disk';
  return { files, source, refusal: bodies.find((body) => body.type === 'sandbox.refuse')?.reason };
}

/** Changes a file of the node, and returns what it had. */
async function edit(stage: SandboxStage, name: string | undefined, change: (text: string) => string): Promise<string> {
  const file = await stage.platformOf('n1').disk.open(`suspended/${name}`, 'write');
  const text = fromUtf8(await readFully(file, 0, await file.size()));
  await file.truncate(0);
  await writeFully(file, 0, utf8(change(text)));
  await file.close();
  return text;
}

async function crash({ world, sleep }: SandboxStage): Promise<void> {
  world.kill('n1', 'test');
  world.restart('n1');
  await sleep(2 * SECOND);
}

test('suspend ends the sandbox, and the next command gets its files from the disk, also after a crash', async () => {
  await sandboxCluster(async (stage) => {
    await suspend(stage);
    expect(await stage.platformOf('n1').sandboxes.list()).toEqual([]);
    await crash(stage);
    await stage.sleep(30 * SECOND);
    expect(await resume(stage)).toEqual({ files: 'mine', source: 'disk' });
    expect(await filesOnDisk(stage)).toEqual([]);
  });
});

test.each([
  [600, 'disk'],
  [100, 'database'],
])('with room for %i bytes, a sandbox that made way for another one comes from the %s each time', async (suspendedBytesMax, source) => {
  await sandboxCluster(
    async (stage) => {
      await stage.run('one', { input: 'mine' });
      for (let turn = 0; turn < 4; turn++) {
        await stage.run('two');
        expect(await resume(stage)).toEqual({ files: 'mine', source });
      }
    },
    { pool: { suspendedBytesMax } },
  );
});

test.each([
  ['"n1"', '"n2"', 'it was suspended on node n2'],
  ['x64', 'arm', 'it was made on arm'],
  ['"version":1', '"version":2', 'its format has version 2'],
  ['mine', 'mind', 'do not have the SHA-256'],
  ['mine"]]', '', 'cut off after 11 of 18 bytes'],
  [/"kind.*/s, '', 'cut off in its header'],
  ['{', '?', 'its header is not JSON'],
])('a file in which %s became %j is refused, and the database has the files', async (before, after, reason) => {
  const { result } = await sandboxCluster(async (stage) => {
    await suspend(stage);
    await edit(stage, (await filesOnDisk(stage))[0], (text) => text.replace(before, after));
    return resume(stage);
  });
  expect(result).toEqual({ files: 'mine', source: 'database', refusal: expect.stringMatching(`snapshot of sandboxes:one.*${reason}`) });
});

test('the whole snapshot of another actor is refused', async () => {
  const { result } = await sandboxCluster(async (stage) => {
    await suspend(stage, 'two', 'ours');
    const other = await edit(stage, (await filesOnDisk(stage))[0], (text) => text);
    await suspend(stage);
    for (const name of await filesOnDisk(stage)) await edit(stage, name, () => other);
    return resume(stage);
  });
  expect(result).toEqual({ files: 'mine', source: 'database', refusal: expect.stringContaining('do not have the SHA-256') });
});

test('a command does not wait for a stalled disk', async () => {
  const { result } = await sandboxCluster(async (stage) => {
    await suspend(stage);
    stage.judges.disk = () => ({ kind: 'delay', micros: 60 * SECOND });
    return resume(stage);
  });
  expect(result).toEqual({ files: 'mine', source: 'database', refusal: expect.stringContaining('was not read within') });
});

const remove = ({ client }: SandboxStage): Promise<unknown> => client.invoke(sandboxRef('one'), 'delete', null);

async function removeOnFailingDisk(stage: SandboxStage): Promise<void> {
  stage.judges.disk = () => ({ kind: 'fail', code: 'EIO' });
  await remove(stage);
  await stage.sleep(2 * SECOND);
  delete stage.judges.disk;
}

test.each<[string, (stage: SandboxStage) => Promise<unknown>]>([
  ['is deleted', remove],
  ['is deleted while the disk fails', removeOnFailingDisk],
  ['is idle', ({ sleep }) => sleep(10 * SECOND)],
  ['does not return after a crash', (stage) => crash(stage).then(() => stage.sleep(40 * SECOND))],
])('nothing stays on the disk of an actor that %s', async (_, end) => {
  await sandboxCluster(async (stage) => {
    await suspend(stage);
    expect(await filesOnDisk(stage)).toHaveLength(1);
    await end(stage);
    await stage.sleep(2 * SECOND);
    expect(await filesOnDisk(stage)).toEqual([]);
  }, SHORT_IDLE);
});
