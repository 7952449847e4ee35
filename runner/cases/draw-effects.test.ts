/** `onlyEffects` and `withoutEffects`, as the programs of a simulation see them. */
import { once } from 'node:events';
import { appendFileSync, existsSync, fsyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import net from 'node:net';
import { describe, expect, it } from 'vitest';
import { faults } from '../../faults/index.js';
import { allowsEffect, effectLimitsOf } from '../../src/core/effect-limits.js';
import { type Case, draw, type SimulationOptions, type SimulationProgram, simulate, simulation } from '../entries/index.js';
import { prepareHere } from '../testing/run-here.js';
import { CASE_SCHEMA } from './case-file.js';

interface Seen {
  readonly node: string;
  readonly type: string;
  readonly [field: string]: unknown;
}

/** The runs of the first seeds, with all their events. */
async function runsOf(options: SimulationOptions, program: SimulationProgram, seeds: number, edit = (run: Case) => run) {
  const scenario = simulation('effects', options, program);
  await prepareHere(scenario);
  const runs = [];
  const seen: Seen[] = [];
  for (let seed = 0; seed < seeds; seed++) {
    const { run, trace } = await simulate(edit(draw(seed, scenario)), { scenario, faults, record: true });
    runs.push(run);
    seen.push(...trace.map(({ node, body }) => ({ ...body, node })));
  }
  const hostsWith = (...types: string[]) => [...new Set(seen.filter(({ type }) => types.includes(type)).map(({ node }) => node))].sort();
  return { runs, seen, hostsWith };
}

/** Makes the case one episode of this fault on the host `a`. */
const only =
  (id: string, params: object = {}) =>
  (run: Case): Case => ({
    ...run,
    chaosMicros: 100_000_000,
    limits: { ...run.limits, simMicros: 1_000_000_000 },
    faults: [{ id, label: `${id}#1`, params: { startMicros: 500_000, durationMicros: 500_000, nodes: ['a'], ...params } }],
  });

const pinged: SimulationProgram = async (sim) => {
  for (const name of ['a', 'b']) {
    sim.host(name, (host) => {
      host.handle(() => {
        appendFileSync('/log', 'x');
        return null;
      });
    });
  }
  await sim.host('client', async (host) => {
    for (let ping = 0; ping < 12; ping++) {
      await host.request(ping % 2 === 0 ? 'a' : 'b', ping, { timeoutMs: 200 }).catch(() => null);
      await host.sleep(50);
    }
  }).finished;
};

describe('in a swarm', () => {
  it('spares one host, and still kills the other', async () => {
    const { hostsWith, runs } = await runsOf({ withoutEffects: { a: ['kill', 'shutdown', 'clock'] } }, pinged, 40);
    expect(hostsWith('kill', 'stop')).toEqual(['b']);
    expect(hostsWith('clock')).toContain('b');
    expect(hostsWith('clock')).not.toContain('a');
    expect(hostsWith('pause')).toEqual(['a', 'b', 'test']);
    expect(runs.some((run) => run.case.faults.some(({ before }) => before !== undefined))).toBe(true);
    expect(CASE_SCHEMA.parse(JSON.parse(JSON.stringify(runs[0]?.case))).effectLimits?.without).toEqual({
      a: ['kill', 'shutdown', 'clock'],
    });
  });

  it('has only the included effects', async () => {
    const { hostsWith } = await runsOf({ onlyEffects: { '*': ['delay'], b: ['pause'] } }, pinged, 20);
    expect(hostsWith('kill', 'stop', 'clock', 'lose')).toEqual([]);
    expect(hostsWith('pause')).toEqual(['b']);
  });
});

describe('whole runs with each fault', () => {
  /** Events that only a fault with one of these effects may cause, even indirectly. */
  const SIGNS = { kill: ['kill'], stop: ['shutdown'], pause: ['pause'], clock: ['clock'] } as const;

  /** The server checks at each start that its file has all that was written, and never syncs it. */
  const logged: SimulationProgram = async (sim) => {
    for (const name of ['a', 'b']) {
      let written = 0;
      sim.host(name, (host) => {
        const length = attempt(() => readFileSync('/log').length, written);
        if (length < written) host.tracer.emit({ type: 'test.lost' });
        written = length;
        host.handle(() => {
          written += attempt(() => writeSync(openSync('/log', 'a'), 'x'), 0);
          attempt(() => fsyncSync(openSync('/other', 'a')), undefined);
          return null;
        });
      });
    }
    await sim.host('client', async (host) => {
      for (let ping = 0; ping < 12; ping++) {
        await host.request(ping % 2 === 0 ? 'a' : 'b', ping, { timeoutMs: 200 }).catch(() => null);
        await host.sleep(200);
      }
    }).finished;
  };

  function attempt<T>(work: () => T, otherwise: T): T {
    try {
      return work();
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? (0 as T) : otherwise;
    }
  }

  it('show only the effects that it declares', { tags: 'full' }, async () => {
    const scenario = simulation('effects', {}, logged);
    await prepareHere(scenario);
    const shown = new Set<string>();
    const undeclared = new Set<string>();
    for (const { id, needs = [], effects = [], scripted = false } of faults) {
      if (scripted || effects.includes('other-settings') || !needs.every((need) => scenario.offers.includes(need))) continue;
      for (let seed = 0; seed < 3; seed++) {
        const { trace } = await simulate(draw(seed, scenario, { only: [id], profile: 'beyond-budget' }), {
          scenario,
          faults,
          record: true,
        });
        for (const [type, allowed] of Object.entries({ ...SIGNS, 'test.lost': ['unsynced-loss', 'disk-damage', 'bad-data', 'short-io'] })) {
          if (!trace.some(({ body, node }) => body.type === type && ['a', 'b'].includes(node))) continue;
          shown.add(type);
          if (!allowed.some((effect) => effects.some((own) => own === effect))) undeclared.add(`${id}: ${type}`);
        }
      }
    }
    expect([...undeclared]).toEqual([]);
    expect([...shown].sort()).toEqual(['clock', 'kill', 'pause', 'stop', 'test.lost']);
  });

  it.each([
    [['kill', 'shutdown'], ['kill', 'stop', 'boot again'], ['pause']],
    [['unsynced-loss', 'disk-damage', 'bad-data'], ['test.lost'], ['kill', 'boot again']],
  ] as const)('without %j have no %j', { tags: 'slow' }, async (withoutEffects, absent, present) => {
    const { seen } = await runsOf({ withoutEffects }, logged, 60);
    const types = new Set(seen.map(({ type, reason }) => (type === 'boot' && reason === 'restart' ? 'boot again' : type)));
    expect([...absent, ...present].filter((type) => types.has(type))).toEqual(present);
  });
});

describe('the milder rest of a fault', () => {
  /** What each start of `a` has found, and whether the client noticed its end. */
  async function afterPowerLoss(options: SimulationOptions, hasNeighbour = false) {
    let found: boolean[] = [];
    let wasTold = false;
    const program: SimulationProgram = async (sim) => {
      found = [];
      wasTold = false;
      await sim
        .host('a', () => {
          found.push(existsSync('/log'));
          appendFileSync('/log', 'x');
          net.createServer((socket) => socket.on('error', () => {})).listen(80);
        })
        .listening();
      if (hasNeighbour) sim.host('b', () => void net.createServer().listen(81), { machine: 'a' });
      sim.host('client', async () => {
        await once(net.connect(80, 'a').resume(), 'close').catch(() => null);
        wasTold = true;
      });
      await sim.sleep(2_000);
    };
    const { hostsWith } = await runsOf({ latencyMs: 1, ...options }, program, 1, only('crash/power-loss', { disk: 'lose' }));
    return { found, wasTold, killed: hostsWith('kill') };
  }

  it.each([
    [[], [false, false], false],
    [['unsynced-loss'], [false, true], false],
    [['vanish'], [false, false], true],
    [['kill'], [false], false],
  ] as const)('a power loss without %j', async (withoutEffects, found, wasTold) => {
    expect(await afterPowerLoss({ withoutEffects })).toMatchObject({ found, wasTold });
  });

  it('keeps the power of a machine with a spared host, and the data of a shared disk', async () => {
    expect(await afterPowerLoss({ withoutEffects: { b: ['kill'] } }, true)).toMatchObject({ killed: ['a'] });
    expect(await afterPowerLoss({ withoutEffects: { b: ['unsynced-loss'] } }, true)).toMatchObject({
      killed: ['a', 'b'],
      found: [false, true],
    });
  });

  it.each([
    [[], true],
    [['unsynced-loss'], false],
  ] as const)('a failed fsync without %j', async (withoutEffects, forgets) => {
    const codes = new Set<unknown>();
    const program: SimulationProgram = async (sim) => {
      sim.host('a', () => {
        net.createServer().listen(80);
        const file = openSync('/log', 'a');
        setInterval(() => {
          appendFileSync(file, 'x');
          try {
            fsyncSync(file);
          } catch (error) {
            codes.add((error as NodeJS.ErrnoException).code);
          }
        }, 200);
      });
      await sim.sleep(2_000);
    };
    const { seen } = await runsOf({ withoutEffects }, program, 1, only('disk/fsync-fail', { rate: { numerator: 1, denominator: 1 } }));
    expect([...codes]).toEqual(['EIO']);
    expect(JSON.stringify(seen).includes('forgotten')).toBe(forgets);
  });

  it.each([
    [[], [false, expect.any(Boolean)], []],
    [['unsynced-loss'], [false, true], []],
    [['kill'], [false], ['not-killed/a']],
  ] as const)('a shutdown that overruns without %j', async (withoutEffects, expected, caveats) => {
    let found: boolean[] = [];
    const program: SimulationProgram = async (sim) => {
      found = [];
      sim.host('a', (host) => {
        found.push(existsSync('/log'));
        appendFileSync('/log', 'x');
        host.lifecycle.onStop(() => new Promise(() => {}));
        net.createServer().listen(80);
      });
      await sim.sleep(62_000);
    };
    const { runs } = await runsOf({ withoutEffects, timeoutMs: 100_000 }, program, 1, only('crash/graceful-stop', { aim: 'nodes' }));
    expect(runs[0]?.verdict).toBe('pass');
    expect(found).toEqual(expected);
    expect((runs[0]?.caveats ?? []).map(({ id }) => id).filter((id) => id.startsWith('not-killed'))).toEqual(caveats);
  });
});

it('lets a named end of a message decide before the list for every host', () => {
  const limits = effectLimitsOf('test', { onlyEffects: { '*': [], a: ['partition'], c: [] }, withoutEffects: { d: ['partition'] } });
  expect(['ab', 'ac', 'ad', 'be'].map((ends) => allowsEffect(limits, 'partition', ends.split('')))).toEqual([true, false, false, false]);
});

describe('bad input', () => {
  it.each([
    [{ withoutEffects: ['kil'] }, /withoutEffects has 'kil', which is no effect; did you mean 'kill'/],
    [{ withoutEffects: ['crash/*'] }, /belong in faults or withoutFaults/],
    [{ onlyEffects: 'kill' }, /onlyEffects must be an array/],
    [{ withoutEffects: { a: 'kill' } }, /withoutEffects must be an array/],
    [{ onlyEffects: ['vanish'] }, /'vanish', which never happens alone; add 'kill'/],
  ])('refuses %j', (options, message) => {
    expect(() => simulation('bad', options as SimulationOptions, pinged)).toThrow(message);
  });

  it('refuses a named fault of which nothing is left', async () => {
    await expect(runsOf({ faults: ['crash/kill'], withoutEffects: ['kill'] }, pinged, 1)).rejects.toThrow(
      /'crash\/kill' needs the effect 'kill', which the withoutEffects of 'effects' leaves out/,
    );
  });

  it('has a caveat for a host that does not exist', async () => {
    const { runs } = await runsOf({ withoutEffects: { a: ['kill'], clint: ['kill'] } }, pinged, 1);
    const caveats = runs[0]?.caveats?.filter(({ id }) => id.startsWith('effects-of-unknown-host'));
    expect(caveats?.map(({ text }) => text)).toEqual([expect.stringMatching(/'clint'.*Did you mean 'client'/)]);
  });
});
