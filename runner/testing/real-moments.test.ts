/** Seeds reach the moments that real machines have: a kill in the middle of a callback, and many calls in one millisecond. */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import type { Run } from '../../src/core/run.js';
import { simulation } from '../../src/node/simulation.js';
import type { SimulationOptions, SimulationProgram } from '../../src/simulation-api/sim.js';
import { draw } from '../cases/draw.js';
import { UserProject } from '../fixtures/user-project.js';
import { prepareHere, runHere } from './run-here.js';

/** Its first and its second write belong together. Both are durable, so only a kill between them can separate them. */
const project = new UserProject({
  'pair.mjs': `import { existsSync, fsyncSync, openSync } from 'node:fs';
    if (existsSync('first') && !existsSync('second')) console.log('torn');
    setTimeout(() => { for (const name of ['first', 'second']) { fsyncSync(openSync(name, 'w')); fsyncSync(openSync('.', 'r')); } }, 100);
    setInterval(() => {}, 1000);`,
});
afterAll(() => project.remove());

/** The first run of these seeds that `isWanted` accepts, after a check that its case repeats it. */
async function firstRun(options: SimulationOptions, program: SimulationProgram, isWanted: (run: Run, output: string) => boolean) {
  const scenario = simulation('moments', options, program);
  await prepareHere(scenario);
  for (let seed = 0; seed < 40; seed++) {
    const { run, trace } = await runHere(draw(seed, scenario, { faults }), { scenario, faults, record: true });
    if (!isWanted(run, trace.map(({ text }) => text).join())) continue;
    const again = await runHere(JSON.parse(JSON.stringify(run.case)), { scenario, faults });
    expect(again.run.traceHash).toBe(run.traceHash);
    return run;
  }
  return undefined;
}

describe('a kill falls between two synchronous writes', () => {
  const program: SimulationProgram = async (sim) => {
    sim.host('pair', join(project.directory, 'pair.mjs'), { restart: 'always' });
    await sim.sleep(5_000);
  };

  test.each([
    'crash/kill-process',
    'crash/kill-loop',
    'crash/late-return',
    'crash/rack',
    'disk/lost-unsynced',
    'disk/rename-lost',
    'disk/reorder-unsynced',
    'disk/torn-write',
  ] as const)('with %s', async (id) => {
    const run = await firstRun({ faults: [id] }, program, (_, output) => output.includes('torn'));
    expect(run?.case.faults).toContainEqual(expect.objectContaining({ id, before: expect.objectContaining({ host: 'pair' }) }));
  });
});

describe('ten calls share a millisecond', () => {
  const echo = async (): Promise<() => Promise<unknown>> => {
    await once(createServer((socket) => socket.setNoDelay().pipe(socket)).listen(7), 'listening');
    const client = connect(7, '127.0.0.1').setNoDelay();
    return () => {
      client.write('x');
      return once(client, 'data');
    };
  };
  const CALLS: Record<string, () => Promise<() => Promise<unknown>>> = {
    files: async () => () => writeFile('note', 'x').then(() => readFile('note')),
    'round trips': echo,
    lookups: async () => () => lookup('localhost'),
  };
  const takingTime =
    (name: string): SimulationProgram =>
    async (sim) => {
      const call = await CALLS[name]?.();
      await call?.();
      const begun = sim.now();
      for (let calls = 0; calls < 10; calls++) await call?.();
      sim.assert(sim.now() - begun > (name === 'files' ? 1 : 0.35), 'they were quick');
    };
  const fails = ({ verdict }: Run): boolean => verdict === 'violation';

  test.each(Object.keys(CALLS))('%s', async (name) => {
    expect((await firstRun({}, takingTime(name), fails))?.case.fastMachines).toBe(true);
  });

  test('two files get the same time', async () => {
    const program: SimulationProgram = async (sim) => {
      for (const name of ['first', 'second']) await writeFile(name, '');
      sim.assert((await stat('second')).mtimeMs > (await stat('first')).mtimeMs, 'it is not newer');
    };
    expect((await firstRun({}, program, fails))?.case.fastMachines).toBe(true);
  });
});
