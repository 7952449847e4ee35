import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { sweptCase } from '../../../runner/campaigns/crash-points/swept-case.js';
import { smallCase } from '../../../runner/campaigns/explore/small-case.js';
import { CASE_SCHEMA } from '../../../runner/cases/case-file.js';
import { draw } from '../../../runner/cases/draw.js';
import { check, type HostContext, type SimulationOptions, type SimulationProgram, simulation } from '../../../runner/entries/index.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import { scaled } from '../../fixtures/effort.js';
import type { Simulated } from '../simulate-options.js';

const NAMES = ['a', 'b', 'c'];
const serving = (version: string) => (host: HostContext) => host.handle(() => version);

const cluster: SimulationProgram = async (sim) => {
  for (const name of NAMES) sim.host(name, serving('new'), { previous: serving('old') });
  await sim.sleep(1_000);
  await sim.rollOut();
  await sim.sleep(1_000);
};

async function runsOf(options: SimulationOptions, program = cluster, seeds = 6): Promise<readonly Simulated[]> {
  const scenario = simulation('rolled out', options, program);
  await prepareHere(scenario);
  const runs: Simulated[] = [];
  for (let seed = 0; seed < seeds; seed++) {
    const drawn = draw(seed, scenario, { faults });
    expect(CASE_SCHEMA.parse(drawn)).toEqual(drawn);
    if (drawn.rollout !== undefined) runs.push(await runHere(drawn, { scenario, faults, record: true }));
  }
  expect(new Set(runs.map(({ run }) => run.violations[0]?.seen ?? run.reason ?? run.verdict))).toEqual(new Set(['pass']));
  return runs;
}

/** The versions that run after each start or end of a process. */
function statesOf({ trace }: Simulated): readonly (readonly unknown[])[] {
  const running = new Map<string, unknown>();
  return trace.flatMap(({ node, body }) => {
    if (body.type === 'boot' && 'version' in body) running.set(node, body.version);
    else if (!['exit', 'kill'].includes(body.type) || !running.delete(node)) return [];
    return [[...running.values()]];
  });
}

describe('a rollout', () => {
  test.each([
    ['all-at-once', ['previous,current']],
    ['node-by-node', ['previous,current']],
    ['mixed', ['previous', 'previous,current']],
    ['rollback', ['previous,current,previous']],
  ] as const)('%s gives hosts the versions %j', async (kind, expected) => {
    for (const { run } of await runsOf({ rollouts: [kind] })) {
      expect(new Set(Object.values(run.versions ?? {}).map(String))).toEqual(new Set(expected));
      expect(run.caveats).toBeUndefined();
    }
  });

  test('of every kind is among the first eight seeds, since slow systems get no more', async () => {
    expect(new Set((await runsOf({}, cluster, 8)).map(({ run }) => run.case.rollout?.kind)).size).toBe(4);
  });

  test('never mixes versions for a team that does not promise that, whatever faults do', async () => {
    const runs = await runsOf({ rollouts: ['all-at-once', 'rollback'], faults: 'swarm' }, cluster, scaled(100));
    expect(runs.flatMap(statesOf).filter((state) => new Set(state).size > 1)).toEqual([]);
  });

  test('shares the budget of hosts that may be down with the faults', async () => {
    const runs = await runsOf({ rollouts: ['node-by-node'], faults: ['crash/kill'] }, cluster, scaled(100));
    const started = runs.map(statesOf).flatMap((states) => states.slice(states.findIndex(({ length }) => length === NAMES.length)));
    expect(Math.min(...started.map(({ length }) => length))).toBe(NAMES.length - 1);
  });

  test('kills a host that ignores SIGTERM, leaves a stopped one down, and uses up no time limit', async () => {
    const stubborn = (host: HostContext): void => {
      host.handle(() => null);
      host.lifecycle.onStop(() => new Promise(() => undefined));
    };
    const runs = await runsOf({ rollouts: ['node-by-node'], timeoutMs: 3_000 }, async (sim) => {
      sim.host('stubborn', serving('new'), { previous: stubborn });
      const stopped = sim.host('stopped', serving('new'), { previous: serving('old') });
      await sim.sleep(200);
      await stopped.stop();
      await sim.rollOut();
    });
    for (const { run } of runs) expect(run.versions).toEqual({ stubborn: ['previous', 'current'], stopped: ['previous'] });
  });

  test('that outlasts its simulation is a caveat', async () => {
    const runs = await runsOf({ rollouts: ['rollback'] }, async (sim) => {
      for (const name of NAMES) sim.host(name, serving('new'), { previous: serving('old') });
      await sim.sleep(100);
    });
    expect(runs[0]?.run.caveats?.map(({ id }) => id)).toContain('never-checked/rollout');
  });

  test('is part of the cases of crash points and explore, like time in callbacks', async () => {
    const scenario = simulation('searched', { timeInCallbacks: true, rollouts: ['rollback'] }, cluster);
    await prepareHere(scenario);
    for (const { run } of [sweptCase(scenario, 0), smallCase(scenario, [], { faults: 0 })])
      expect(run).toMatchObject({ clockReadMicros: 1, rollout: { kind: 'rollback' } });
  });
});

describe('the report', () => {
  const judging = (isRight: (starts: readonly string[]) => boolean): Promise<void> => {
    const program: SimulationProgram = async (sim) => {
      const starts: string[] = [];
      const noting = (version: string) => (host: HostContext) => {
        starts.push(version);
        host.handle(() => null);
      };
      sim.host('a', noting('new'), { previous: noting('old') });
      await sim.sleep(200);
      await sim.rollOut();
      sim.assert(isRight(starts), 'it is wrong');
    };
    return check(simulation('judged', { rollouts: ['rollback'] }, program), { seeds: 5 });
  };

  test('names the upgrade, and has no rollback that the failure does not need', () =>
    expect(judging((starts) => new Set(starts).size === 1)).rejects.toThrow(
      /a: previous, then current \(rollout 'all-at-once'\)\s+upgrade +it needs the upgrade[^]*starts again with the current version/,
    ));

  test('blames no upgrade for a bug of every restart', () =>
    expect(judging(({ length }) => length === 1)).rejects.toThrow('it also happens with either version alone'));

  test('blames no upgrade for a bug of the old code', () =>
    expect(judging((starts) => !starts.includes('old'))).rejects.toThrow('it also happens with the previous version alone'));
});

test.each<[string, object, SimulationProgram, RegExp]>([
  ['an unknown rollout', { rollouts: ['canary'] }, cluster, /rollouts must be an array with some of 'all-at-once'/],
  ['rollouts of nothing', { rollouts: ['mixed'] }, (sim) => sim.sleep(1), /rollouts needs a previous version/],
  ['a missing file', {}, (sim) => void sim.host('a', serving('new'), { previous: './none.js' }), /no entry module '.\/none.js'/],
  ['a number as a version', {}, (sim) => sim.host('a', serving('new')).restart(2 as never), /restart\(\) takes a path/],
  ['a name as a version', {}, (sim) => void sim.host('a', serving('new'), { previous: 'b' }), /previous takes a path/],
])('%s is refused', (_, options, program, message) => expect(check(simulation('wrong', options, program))).rejects.toThrow(message));

test('restart may be the callback of a promise', () => {
  const program: SimulationProgram = async (sim) => {
    const host = sim.host('b', () => 7);
    await host.finished.then(host.restart.bind(undefined));
    await sim.sleep(100);
  };
  return expect(check(simulation('chain', program), { seeds: 2 })).resolves.toBeUndefined();
});
