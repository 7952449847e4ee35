import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { simulate } from '../../sim/simulate.js';
import { simulation } from '../simulation.js';

test('what a host function prints goes to its log, even through a stream of an earlier run, and its console starts fresh', async () => {
  let kept: NodeJS.WritableStream | undefined;
  const scenario = simulation('prints', async (sim) => {
    await sim.host('one', async () => {
      process.stdout.write('in two ');
      process.stdout.write('parts\n');
      (kept ??= process.stderr).write('error\n');
      console.count();
      console.dir({ a: 1 });
      console.time('nap');
      await sim.sleep(2_000);
      console.timeEnd('nap');
    }).finished;
  });
  for (let nth = 0; nth < 2; nth++) {
    const { trace } = await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [], record: true });
    expect(trace.filter(({ body }) => body.type === 'log').map(({ text }) => text)).toEqual([
      'in two parts',
      'error',
      'default: 1',
      '{ a: 1 }',
      expect.stringMatching(/^nap: 2\.\d+s$/),
    ]);
  }
});
