import { expect, test } from 'vitest';
import { inOneIncarnation, Rig } from '../disk/fixtures/rig.js';
import { SimSandboxes } from './sandboxes.js';

test('a sandbox is listed while it starts, and is useless if it was destroyed then', async () => {
  const rig = new Rig();
  await inOneIncarnation(rig, async (_, process) => {
    const sandboxes = new SimSandboxes(rig.kernel, 'n1').attach(process);
    const creating = sandboxes.create();
    await new Promise((resolve) => rig.kernel.after(6_000, process, 'test', resolve));
    expect(await sandboxes.list()).toEqual(['n1.1']);
    await sandboxes.destroy('n1.1');
    await expect((await creating).pause()).rejects.toMatchObject({ code: 'ended' });
    expect(await sandboxes.list()).toEqual([]);
  });
});
