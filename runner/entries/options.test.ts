/**
 * Every option of every public function changes something, and an unknown one is reported. The names of the options come from the functions'
 * own messages, so a new function or option fails here until it has a case.
 */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { checkNodeConfig } from '../../src/real/node-config.js';
import { partsOf } from '../cases/project-parts.js';
import { prepareHere } from '../testing/run-here.js';
import { EFFECTS } from './fixtures/option-effects.js';
import * as library from './index.js';
import * as actorSimulation from './kelpie-simulation.js';
import * as kelpie from './kelpie.js';
import * as real from './real.js';
import * as vitest from './vitest.js';

const { defineConfig, defineFault, defineInvariant, defineScenario, draw, loadSpec, postgres, redis, simulate, simulation, smtp } = library;
const { actorModel, kelpieSimulation } = actorSimulation;
const { simTest } = vitest;

type Options = Readonly<Record<string, unknown>>;

interface Subject {
  /** Calls the function, and returns what a user can observe. */
  readonly observe: (options: never) => unknown;
  readonly base?: Options;
  /** For each option, a value that changes the observation. */
  readonly changes: Options;
  /** For some options, others without which they have nothing to change. */
  readonly given?: Readonly<Record<string, Options>>;
}

const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-options-'));
afterAll(() => rmSync(directory, { recursive: true }));
function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

async function runOf(scenario: library.Scenario, seed = 1): Promise<library.Run> {
  await prepareHere(scenario);
  return (await simulate(draw(seed, scenario), { scenario })).run;
}

/** What the program returns, or why its run fails. */
async function outcomeOf(program: (sim: library.Sim) => unknown, seed = 1): Promise<unknown> {
  let value: unknown;
  const run = await runOf(
    simulation('options', { latencyMs: 5 }, async (sim) => void (value = await program(sim))),
    seed,
  );
  return run.verdict === 'pass' ? value : (run.violations[0]?.seen ?? run.reason?.split('\n')[0]);
}

/** Two servers and a client. Notes when each request ended, and how. */
const pings =
  (note: (line: string) => void = () => undefined): library.SimulationProgram =>
  async (sim) => {
    for (const name of ['a', 'b']) sim.host(name, (host) => host.handle(() => 'pong'));
    await sim.host('client', async (host) => {
      for (let ping = 0; ping < 20; ping++) {
        note(
          `${JSON.stringify(await host.request(ping % 2 === 0 ? 'a' : 'b', ping, { timeoutMs: 200 }).catch(() => 'lost'))} ${sim.now()}`,
        );
      }
    }).finished;
  };

const SEEDS = 20;
const CRASHES = { faults: ['crash/kill', 'crash/kill-loop', 'schedule/pause'], latencyMs: 20 };
const SETTINGS = { faults: ['network/isolate'], crashesMax: 2, latencyMs: 77, lossPercent: 50 };

const plain = defineScenario<string>({
  id: 'plain',
  parts: 'usual',
  keepsLogs: true,
  serve: () => new Promise(() => undefined),
  async client({ clock, tracer, random }, { parts }) {
    await clock.sleep(1_000_000);
    tracer.emit({ type: 'note', parts, drawn: random.int(1_000_000) });
  },
});
const killed = draw(1, plain, { only: ['crash/kill'] });
let calls = 0;
let loaded = 0;
const counting = (): void => void calls++;

const violated = defineInvariant({
  id: 'violated',
  statement: 'nothing starts',
  kind: 'always',
  eventTypes: ['boot'],
  start: () => ({ observe: ({ at, index }) => ({ expected: 'no start', seen: 'a start', atMicros: at, nodes: [], event: index }) }),
});

const SPEC = (name: string, last: number): string =>
  file(
    `${name}.tla`,
    `---- MODULE ${name} ----\nEXTENDS Naturals\nCONSTANT N\nVARIABLE x\nInit == x = 0\nStep == x < N + ${last} /\\ x' = x + 1\nNext == Step\n====\n`,
  );
const CONFIG = (name: string, n: number): string => file(`${name}.cfg`, `INIT Init\nNEXT Next\nCONSTANT N = ${n}\n`);

/** Its mapping observes nothing, which fails a run. */
const silentSpec = { module: SPEC('Silent', 0), config: CONFIG('Silent', 1), mapping: { start: () => ({ observe: () => undefined }) } };

const Counter = kelpie.defineActor({ name: 'counter', state: () => ({ sum: 0 }), operations: { add: (ctx) => ++ctx.state.sum } });
const Other = kelpie.defineActor({ name: 'other', state: () => ({}), operations: {} });
type Client = actorSimulation.SimulatedClient<unknown>;
const add = async ({ actor, notes, assert }: Client): Promise<unknown> => {
  assert(notes === undefined, 'noted');
  return actor(Counter, 'a').add();
};
const Capped = kelpie.defineActor({
  name: 'capped',
  state: () => ({ sum: 0 }),
  operations: { add: async (ctx) => (ctx.state.sum < 2 ? ++ctx.state.sum : Promise.reject(new Error('full'))) },
});
const addUpToCap = ({ actor }: Client): Promise<unknown> => actor(Capped, 'a').add().catch(String);
const MODEL = { initial: () => 0, operations: { add: (sum: number) => ({ state: sum + 1, answer: sum + 1 }) } };
const ACTORS = { actors: [Counter], operations: { add }, nodes: 1, clients: 1, faults: 'none' };
const observeActors = async (options: object): Promise<unknown> => {
  const { traceHash, judgements, sometimes } = await runOf(kelpieSimulation('actors', options as never));
  return { traceHash, judgements, sometimes };
};
const planted = { id: 'planted', statement: 'holds', kind: 'always', start: () => ({ observe: () => undefined }) } as const;

const SUBJECTS: Readonly<Record<string, Subject>> = {
  simulation: {
    async observe(options) {
      const scenario = simulation('options', options, pings());
      const seen: string[] = [];
      for (let seed = 0; seed < SEEDS; seed++) {
        const { traceHash, verdict } = await runOf(scenario, seed);
        seen.push(`${traceHash} ${verdict}`);
      }
      return seen;
    },
    base: { ...CRASHES, lossPercent: 20 },
    changes: { ...SETTINGS, timeoutMs: 1, invariants: [violated], specs: [silentSpec] },
  },
  check: {
    async observe(options) {
      const seen: string[] = [];
      const scenario = simulation(
        'options',
        pings((line) => seen.push(line)),
      );
      await library.check(scenario, options);
      return seen;
    },
    base: { ...CRASHES, seeds: SEEDS },
    changes: { ...SETTINGS, seeds: SEEDS + 1, keep: [77], timeoutMs: 1, invariants: [violated], specs: [silentSpec] },
  },
  'sim.host': {
    observe: (options) =>
      outcomeOf(async (sim) => {
        const host = sim.host('program', join(directory, 'program.cjs'), options);
        await sim.sleep(10_000);
        return host.logs;
      }).then(async (logs) => {
        file('waiting.cjs', 'setInterval(() => {}, 1000)');
        // Faults never crash an outside service, so a simulation does not count it among its servers.
        const scenario = simulation('servers', (sim) => {
          sim.host('waiting', join(directory, 'waiting.cjs'), options);
          return sim.sleep(100);
        });
        await scenario.prepare?.();
        return typeof logs === 'string' ? logs : [logs, scenario.offers];
      }),
    changes: { restart: 'always', env: { MODE: 'on' }, args: ['fast'], files: { 'data.txt': 'text' }, outside: true },
  },
  ...Object.fromEntries(
    (['partition', 'hold', 'link'] as const).map((method) => [
      `sim.${method}`,
      {
        observe: (options: never) =>
          outcomeOf(async (sim) => {
            let arrivedAt = -1;
            sim.host('server', (host) => host.handle(() => (arrivedAt = sim.now())));
            const client = sim.host('client', (host) => host.request('server', 'ping').catch(() => 'failed'));
            sim[method]('server', 'client', options);
            return [await client.finished, arrivedAt];
          }),
        base: method === 'link' ? { latencyMs: 50 } : {},
        changes: method === 'link' ? { oneWay: true, latencyMs: 70, lossPercent: 100 } : { oneWay: true },
      },
    ]),
  ),
  'sim.history': {
    observe: (options) =>
      outcomeOf(async (sim) => {
        const history = sim.history('rw-register', options);
        const skewed = (seen: string, changed: string) => {
          const steps = [
            ['r', seen, null],
            ['w', changed, 1],
          ];
          return history.operation(seen, 'txn', steps, () => sim.sleep(10).then(() => steps));
        };
        await Promise.all([skewed('x', 'y'), skewed('y', 'x')]);
      }),
    changes: { consistency: 'snapshot-isolation' },
  },
  'sim.eventually': {
    observe: (options) => outcomeOf((sim) => sim.eventually('late', () => sim.now() > 100, options).then(() => sim.now())),
    base: { withinMs: 500 },
    changes: { withinMs: 20, intervalMs: 300 },
  },
  'calls.callback': {
    observe: (options) =>
      outcomeOf(async (sim) => {
        const calls = sim.calls();
        const tasks = ['a', 'b', 'c', 'd'].map((name) => calls.callback(name, options) as (done: () => void) => unknown);
        const results = [...tasks, ...tasks, ...tasks].map((task) => Promise.resolve(task(() => {})).catch(String));
        const ended = await Promise.all(results);
        let [depth, nested] = [0, 0];
        const use = (): unknown => {
          nested += depth++;
          const result = tasks[0]?.(() => {});
          depth--;
          return result;
        };
        await calls.run({ use });
        return [ended, nested, sim.now()];
      }, 6),
    changes: { onCall: () => expect(1).toBe(2), result: () => 7, atMost: 0, mayFail: false, style: 'node', reentrant: true },
  },
  'calls.run': {
    observe: (options) =>
      outcomeOf((sim) =>
        sim.calls().run({ wait: () => new Promise((done) => setTimeout(done, 90_000).unref()).then(() => new Promise(() => {})) }, options),
      ),
    changes: { close: () => expect(1).toBe(2), mayHang: ['wait'], withinMs: 100, longestWaitMs: 0 },
  },
  'host.request': {
    observe: (options) =>
      outcomeOf((sim) => {
        sim.host('server', (host) => host.handle(() => 'pong'));
        return sim.host('client', async (host) => {
          try {
            return await host.request('server', 'ping', options);
          } catch {
            return 'caught';
          }
        }).finished;
      }),
    changes: { timeoutMs: 1 },
  },
  'host.waitFor': {
    observe: (options) => outcomeOf((sim) => sim.host('client', (host) => host.waitFor('nobody', options).catch(() => sim.now())).finished),
    changes: { timeoutMs: 1 },
  },
  transact: {
    observe: (options) =>
      outcomeOf((sim) => {
        let attempts = 0;
        const write = async (transaction: library.Transaction): Promise<void> => {
          if (++attempts < 5) throw new library.DatabaseError(library.databaseErrorCode.notCommitted, 'conflict');
          transaction.set(Uint8Array.of(1), new Uint8Array(100));
        };
        return sim.host('client', ({ database }) => library.transact(database, write, options).then(() => sim.now(), String)).finished;
      }),
    changes: { timeoutMicros: 1_000, retryLimit: 1, retryDelayMicrosMax: 10_000, sizeLimit: 32 },
  },
  redis: {
    observe: (options) =>
      outcomeOf(async (sim) => {
        const server = sim.host('redis', redis(options));
        const increment = (name: string) =>
          sim.host(
            name,
            () =>
              new Promise((resolve) => {
                const socket = net.connect(6_379, 'redis', () => socket.write('*2\r\n$4\r\nINCR\r\n$1\r\nx\r\n'));
                socket.on('data', (bytes) => resolve(String(bytes))).on('error', () => resolve('refused'));
              }),
          ).finished;
        await increment('first');
        server.crash();
        server.restart();
        await sim.sleep(500);
        return increment('second');
      }),
    changes: { port: 7_000, appendOnly: 'always', config: { requirepass: 'secret' }, replicaLagMs: 0 },
  },
  postgres: {
    observe: (options) =>
      outcomeOf(async (sim) => {
        sim.host('db', postgres(options));
        await sim.sleep(100);
        return sim.host('client', async () => {
          const client = new pg.Client({ host: 'db', user: 'postgres' });
          return client
            .connect()
            .then(() => client.query('select * from t'))
            .then(({ rowCount }) => rowCount, String);
        }).finished;
      }),
    changes: { port: 7_000, schema: 'create table t (id int)' },
  },
  smtp: {
    observe: (options) =>
      outcomeOf(async (sim) => {
        sim.host('mail', smtp(options));
        await sim.sleep(100);
        const greeting = () => new Promise((resolve) => net.connect(587, 'mail').once('data', resolve).on('error', resolve).unref());
        return sim.host('client', () => Promise.race([greeting(), sim.sleep(1_000)]).then(String)).finished;
      }),
    changes: { port: 7_000 },
  },
  aws: {
    observe: (options) =>
      outcomeOf(async (sim) => {
        const cloud = sim.host('aws', library.aws(options));
        await cloud.listening();
        await fetch('http://aws/', { method: 'POST', body: new URLSearchParams({ Action: 'Publish', TopicArn: 'news', Message: 'a' }) });
        const reads = [() => cloud.objects('files'), () => cloud.messages('more'), () => cloud.published('more')];
        const found = await Promise.allSettled(reads.map((read) => Promise.try<unknown, []>(read)));
        return [cloud.topicArn('news'), cloud.messages('jobs').length, found.map(({ status }) => status)];
      }),
    base: { queues: ['jobs'], topics: ['news'] },
    changes: {
      buckets: ['files'],
      queues: ['jobs', 'more'],
      topics: ['news', 'more'],
      subscriptions: [{ topic: 'news', queue: 'jobs' }],
      region: 'eu-west-1',
    },
  },
  draw: {
    observe: (options) => draw(1, plain, options),
    base: { profile: 'all', strategy: 'pos' },
    changes: { faults: [], profile: 'none', only: ['crash/kill'], strategy: 'random', chaosMicros: 1_234_567, bug: 'planted' },
  },
  simulate: {
    async observe(options) {
      calls = 0;
      const { run, trace } = await simulate(killed, options);
      return { run, traced: trace.length, calls };
    },
    base: { scenario: plain },
    given: { invariantBatch: { scenario: { ...plain, invariants: [violated] } } },
    changes: {
      invariantBatch: 1_000,
      scenario: { ...plain, parts: 'other' },
      faults: [],
      parts: 'other',
      record: true,
      macrotask: (work: () => void) => (counting(), void setImmediate(work)),
      hung: Promise.resolve('ended'),
      disabled: killed.faults.map(({ label }) => label),
      onProgress: counting,
      redraw: { afterMicros: 0, nth: 1 },
      conformance: { observe: counting, violations: () => [], report: () => ({}) },
      explorer: { scheduled: counting, begins: counting, touched: counting, emitted: counting, choose: () => 0 },
      listeners: [counting],
      endsAt: () => true,
      recorder: counting,
      keepAlive: counting,
      onStep: counting,
    },
  },
  loadSpec: {
    async observe(options) {
      const spec = await loadSpec(options);
      const run = spec.run();
      calls = 0;
      run.observe({ index: 0, at: 0, node: 'n1', incarnation: 1, body: { type: 'note' } } as library.TraceEvent);
      return [spec.states, calls, (await simulate(killed, { scenario: plain, conformance: spec.run() })).run.verdict];
    },
    base: { module: SPEC('Up', 0), config: CONFIG('Up', 2), mapping: { start: () => ({ observe: () => undefined }) } },
    changes: {
      allowEmptyRuns: true,
      module: SPEC('Higher', 1),
      config: CONFIG('Five', 5),
      mapping: { start: () => ({ observe: counting }) },
    },
  },
  defineConfig: {
    async observe(options) {
      Reflect.set(globalThis, 'config', defineConfig(options));
      const url = `data:text/javascript,export default globalThis.config // ${++loaded}`;
      const { scenarios, faults, invariants, mappings, bugs } = (await partsOf({ modules: [{ url, path: 'config' }] })).catalogue;
      return [scenarios.length, faults.length, invariants.length, mappings?.length, bugs.length, Object.keys(scenarios[0]?.events ?? {})];
    },
    base: { scenarios: [] },
    changes: {
      scenarios: [plain],
      faults: library.faults.slice(0, 1),
      invariants: [planted],
      specs: [
        {
          module: file('Idle.tla', '---- MODULE Idle ----\nVARIABLE x\nInit == x = 0\nNext == UNCHANGED x\n===='),
          config: file('Idle.cfg', 'INIT Init\nNEXT Next'),
          mapping: { start: () => ({ observe: () => undefined }) },
        },
      ],
      bugs: [{ id: 'none', summary: 'changes nothing', parts: (correct: unknown) => correct }],
      events: { door: { importance: 60 } },
    },
    given: {
      specs: { scenarios: [defineScenario({ id: 'specified', client: async () => undefined })] },
      events: { scenarios: [defineScenario({ id: 'described', client: async () => undefined })] },
    },
  },
  connect: {
    observe: (options) => kelpie.connect(options).then((client) => client.close()),
    // It connects only with its first call.
    base: { nodes: { n1: { host: '127.0.0.1', port: 1 } } },
    changes: { tls: { certificate: file('client.pem', ''), key: file('client.key', ''), authority: file('authority.pem', '') } },
  },
  kelpieSimulation: {
    observe: observeActors,
    base: ACTORS,
    changes: {
      actors: [Other],
      operations: { rest: ({ sleep }: Client) => sleep(1) },
      nodes: 2,
      clients: 2,
      hosts: { extra: () => undefined },
      notes: () => 'noted',
      setUp: add,
      check: add,
      models: [actorModel(Counter, MODEL)],
      invariants: [planted],
      sometimes: { anything: () => true },
      faults: ['clock/skew'],
    },
  },
  actorModel: {
    observe: (options) => observeActors({ ...ACTORS, actors: [Capped], operations: { addUpToCap }, models: [actorModel(Capped, options)] }),
    base: { ...MODEL, checkRejections: false },
    changes: { initial: () => 5, operations: { add: () => ({ state: 0, answer: 0 }) }, checkRejections: true },
  },
};
file('program.cjs', "console.log(process.env.MODE, process.argv[2], require('node:fs').existsSync('data.txt'));");

const NODE = { node: 'n1', listen: { host: '127.0.0.1', port: 0 }, dataDirectory: directory, database: { kind: 'embedded', directory } };
/** They hand back what they are given, so their fields act wherever the result is used. */
const DEFINITIONS: readonly (readonly [string, (definition: never) => object, Options, string, string])[] = [
  ['defineScenario', defineScenario, { id: 'one', client: () => undefined }, 'chaosMs', 'chaosMicros'],
  ['defineInvariant', defineInvariant, planted, 'eventType', 'eventTypes'],
  ['defineFault', defineFault, { id: 'disk/one' }, 'beyondbudget', 'beyondBudget'],
  ['defineActor', kelpie.defineActor, { name: 'one', state: () => ({}), operations: {} }, 'onActivated', 'onActivate'],
];
const WITH_NODE_SETTINGS = ['realHost', 'realPlatform', 'startNode'];
const WITHOUT_OPTIONS = [
  'callExport',
  'actorRef',
  'operation',
  'canonical',
  'encodeEvent',
  'serviceAddress',
  'readFully',
  'writeFully',
  'neverBuggify',
];

const settled = async (call: () => unknown): Promise<unknown> => {
  try {
    return await call();
  } catch (error) {
    return String(error);
  }
};
const namesIn = (message: unknown): string[] =>
  (/Its options are ([\w, ]*\w)/.exec(String(message))?.[1] ?? String(message)).split(', ').sort();

/** Their options show only in a whole search, and have their cases in `runner/races/options.command.test.ts`. */
const OF_RACES = ['defineRaces', 'checkRaces'];
/** Their options need a real server, and have their cases in `server.test.ts` of their directories. */
const REAL_SERVERS = ['mysql', 'mongodb'];
/** It hands the options of a simulation on, and its own have their cases in `src/simulation-api/workloads/workload.test.ts`. */
const WORKLOAD = 'workload';
/** Only commands read it. `runner/cases/config.command.test.ts` has its case. */
const OF_COMMANDS = ['needsPassingRun'];
/** `runner/testing/vitest/habits.command.test.ts` has the cases of the options that Vitest reads. */
const OF_VITEST = ['retry', 'repeats', 'concurrent', 'sequential', 'skip', 'only', 'todo', 'fails', 'tags', 'meta'];

test('every exported function is covered here', () => {
  const exported = Object.entries({ ...library, ...actorSimulation, ...kelpie, ...real, ...vitest });
  const functions = exported.filter(([name, value]) => typeof value === 'function' && /^[a-z]/.test(name)).map(([name]) => name);
  const covered = [...Object.keys(SUBJECTS), ...DEFINITIONS.map(([name]) => name), ...WITH_NODE_SETTINGS, 'simTest', ...OF_RACES];
  expect(functions.filter((name) => ![...covered, WORKLOAD, ...REAL_SERVERS, ...WITHOUT_OPTIONS].includes(name))).toEqual([]);
});

test.each(Object.entries(SUBJECTS))(
  '%s reports a misspelled option, and each of its options has a case',
  async (name, { observe, base, changes }) => {
    const known = Object.keys({ ...changes, ...EFFECTS[name] }).sort();
    const message = await settled(() => observe({ ...base, [`${known[0]}x`]: 1 } as never));
    expect(message).toContain(`has no option '${known[0]}x'; did you mean '${known[0]}'`);
    expect(namesIn(message).filter((option) => !OF_COMMANDS.includes(option))).toEqual(known);
  },
);

describe.each(Object.entries(SUBJECTS))('%s', (_, { observe, base, changes, given = {} }) => {
  const observed = (more: Options): Promise<unknown> => settled(() => observe({ ...base, ...more } as never));
  let usual: Promise<unknown> | undefined;
  const first = (): Promise<unknown> => (usual ??= observed({}));

  test('gives the same twice', async () => expect(await first()).toEqual(await observed({})));
  test.each(Object.keys(changes))('%s changes something', async (option) => {
    const before = await (option in given ? observed({ ...given[option] }) : first());
    const after = await observed({ ...given[option], [option]: changes[option] });
    expect(after).not.toEqual(before);
    expect(JSON.stringify(after) ?? '').not.toMatch(/UsageError|TypeError/);
  });
});

describe.each(Object.entries(EFFECTS))('%s', (_, effects) => {
  test.each(Object.entries(effects))('%s has its effect', async (option, { value, observe, shows }) => {
    expect(String(await settled(() => observe({})))).not.toMatch(shows);
    expect(String(await settled(() => observe({ [option]: value })))).toMatch(shows);
  });
});

describe.each(['name', 'scenario'])('simTest with a %s', (form) => {
  const base = { ...CRASHES, seeds: SEEDS };
  const changes: Options = { ...SETTINGS, seeds: SEEDS + 1, keep: [77], timeout: 99_000 };
  const seen = new Map<string, string[]>();
  beforeEach(({ task }) => void seen.get(task.name)?.push(`timeout ${task.timeout}`));
  const declare = (name: string, options: object, program: library.SimulationProgram): void =>
    form === 'name' ? simTest(name, options, program) : simTest(simulation(name, program), options);

  for (const [option, value] of [['nothing', undefined], ['nothing again', undefined], ...Object.entries(changes)] as const) {
    const lines: string[] = [];
    seen.set(option, lines);
    declare(
      option,
      { ...base, [option]: value },
      pings((line) => lines.push(line)),
    );
  }
  let starts = 0;
  const started = (): library.Checker => {
    starts++;
    return { observe: () => undefined };
  };
  declare('invariants', { seeds: 1, invariants: [{ id: 'own', statement: 'It holds.', kind: 'always', start: started }] }, pings());
  let mapped = 0;
  const mapping = { start: () => ({ observe: () => void mapped++ }) };
  declare('specs', { seeds: 1, specs: [{ ...silentSpec, mapping, allowEmptyRuns: true }] }, pings());
  // Without its option, this simulation would exceed the default of a minute.
  declare('timeoutMs', { seeds: 1, timeoutMs: 10_000_000 }, (sim) => sim.sleep(5_000_000));

  test('each option has changed something', async () => {
    expect(seen.get('nothing again')).toEqual(seen.get('nothing'));
    for (const option of Object.keys(changes)) expect(seen.get(option), option).not.toEqual(seen.get('nothing'));
    expect(starts).toBeGreaterThan(0);
    expect(mapped).toBeGreaterThan(0);
    const message = await settled(() => declare('wrong', { seed: 1 }, pings()));
    expect(message).toContain("has no option 'seed'; did you mean 'seeds'");
    expect(namesIn(message)).toEqual(
      [...Object.keys({ ...changes, ...EFFECTS['check'] }), ...OF_VITEST, 'invariants', 'specs', 'timeoutMs'].sort(),
    );
  });
});

test.each(DEFINITIONS)('%s rejects a misspelled field, and keeps the own fields of its author', (_, define, base, wrong, right) => {
  expect(() => define({ ...base, [wrong]: 1 } as never)).toThrow(`has no option '${wrong}'; did you mean '${right}'`);
  expect(define({ ...base, owningTeam: 'payments' } as never)).toMatchObject({ owningTeam: 'payments' });
});

test('the settings of a real node are rejected with a suggestion, at any depth', async () => {
  await expect(real.realHost({ ...NODE, peer: {} } as never)).rejects.toThrow(`"peer"; did you mean 'peers'?`);
  await expect(kelpie.startNode({ ...NODE, actors: [Counter], peer: {} } as never)).rejects.toThrow("did you mean 'peers'?");
  expect(() => checkNodeConfig('settings', { ...NODE, log: { level: 'info', levl: 1 } })).toThrow("did you mean 'level'?");
});

test('one object may hold the options of draw and simulate, unless the case contradicts them', async () => {
  const shared = { scenario: plain, profile: 'none', record: true } as const;
  expect((await simulate(draw(1, plain, shared), shared)).run.verdict).toBe('pass');
  expect(await settled(() => simulate(killed, shared))).toContain("simulate has no option 'profile'");
});

test.each<readonly [string, (sim: library.Sim) => unknown]>([
  ["did you mean ['crash/kill']?", () => simulation('a', { faults: 'crash/kill' } as never, pings())],
  ['a function, which would never run', () => simTest(plain as never, {}, pings())],
])('input that would test something else is refused: %s', async (message, program) => {
  await expect(outcomeOf(program)).rejects.toThrow(message);
});
