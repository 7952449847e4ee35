/** Ordinary programs for one release that a later one has broken. Each works again, with the packed package in CI. */
import { rmSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import * as library from '../entries/index.js';
import * as actors from '../entries/kelpie.js';
import * as real from '../entries/real.js';
import { kelpie, node, projectWith } from './fixtures/command.js';

/** A wrapper compiles with `declaration` only if an entry exports the type that its function returns. */
function wrappersOf([entry, exported]: readonly [string, object]): readonly string[] {
  const names = Object.entries(exported).flatMap(([name, value]) => (typeof value === 'function' && /^[a-z]/.test(name) ? name : []));
  const wrapperOf = (name: string) => `export const ${name}Wrapper = (call: () => ReturnType<typeof ${name}>) => call();`;
  return [`import { ${names.join(', ')} } from '${entry}';`, ...names.map(wrapperOf)];
}

const project = projectWith({
  'package.json': '{ "type": "module" }',
  'strict.js': `
    import { check, simulation } from 'kelpie-dst';
    await check(simulation('supervised', { strict: true }, async (sim) => {
      let starts = 0;
      async function worker(host) {
        await host.sleep(100);
        if (++starts === 1) throw new Error('a poisoned message');
      }
      await sim.host('worker', worker, { restart: 'on-failure' }).finished;
    }), { seeds: 2 });`,
  'short-state.js': `
    import { check, simulation } from 'kelpie-dst';
    await check(simulation('short state', async (sim) => {
      let state = 'waiting';
      sim.host('job', async (host) => {
        await host.sleep(30_000);
        state = 'running';
        await host.sleep(200);
        state = 'done';
      });
      await sim.eventually('the job runs', async () => state === 'running', { withinMs: 60_000 });
    }), { seeds: 3 });`,
  'namesake.js': `
    import { check, simulation } from 'kelpie-dst';
    class OperationFailed extends Error { name = 'OperationFailed'; }
    await check(simulation('timeout', { strict: true }, async (sim) => {
      const history = sim.history('register');
      await history.operation('ann', 'write', 1, () => Promise.reject(new OperationFailed('timed out'))).catch(() => {});
      await history.operation('ann', 'read', null, async () => 1);
    }), { seeds: 1 });`,
  'namesake-in-workload.js': `
    import { check, workload } from 'kelpie-dst';
    await check(workload('timeouts', { guarantee: 'set', faults: 'none', operations: 8 }, () => {
      const members = [];
      async function add(value) {
        if (members.push(value) % 3 === 0) throw Object.assign(new Error('timed out'), { name: 'OperationFailed' });
      }
      return { nodes: ['store'], add, read: async () => [...members] };
    }), { seeds: 2 });`,
  'own-skip.js': `
    import { check, simulation } from 'kelpie-dst';
    await check(simulation('player', async (sim) => {
      await sim.host('player', (host) => {
        host.tracer.emit({ type: 'skip', track: 3 });
        sim.assert(false, 'the track is missing');
      }).finished;
    }), { seeds: 1 }).catch((error) => console.log(error.message));`,
  'seeds.js': `
    import { check, simulation } from 'kelpie-dst';
    await check(simulation('nothing', async () => {}), { seeds: 2 });`,

  'app.js': `
    import http from 'node:http';
    import { pool } from './pool.js';
    const order = () => pool.query('insert into orders default values');
    http.createServer((_, response) => order().then(() => response.end(), () => response.writeHead(500).end())).listen(3000);`,
  'counter.js': `
    import { pool } from './pool.js';
    async function count() {
      const [order] = (await pool.query('select id from orders where not counted limit 1')).rows;
      if (order) await pool.query('with done as (update orders set counted = true where id = $1) update totals set n = n + 1', [order.id]);
    }
    for (;;) await new Promise((resolve) => setTimeout(resolve, 1_000)).then(count).catch(() => {});`,
  'pool.js': `
    import pg from 'pg';
    export const pool = new pg.Pool({ host: 'db', user: 'postgres' });
    pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));`,
  'app.races.js': `
    import { postgres } from 'kelpie-dst';
    const db = postgres({ schema: 'create table orders (id serial, counted bool default false); create table totals as select 0 as n' });
    const skip = ['burst', 'stall', 'drop', 'sigterm', 'abort'];
    export default { app: './app.js', hosts: { db, counter: './counter.js' }, skip, requests: { order: ['POST', '/'] } };`,
  // As `--accept-all` of 0.5.0 has written it, when the finding was an error.
  'app.races.accepted.json': '{ "duplicate-work-on-two-instances/order@totals.n": "only one counter runs" }',

  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      strict: true,
      noUncheckedIndexedAccess: true,
      noPropertyAccessFromIndexSignature: true,
      declaration: true,
      module: 'nodenext',
      outDir: 'out',
      skipLibCheck: true,
      types: ['node'],
    },
  }),
  'report.ts': `
    import { checkRaces, type RacesReport } from 'kelpie-dst';
    export const search = (file: string) => checkRaces(file, { workers: 1 });
    export const parts = async (file: string) => {
      const { tried, participants, findings } = await checkRaces(file);
      return { tried, participants, steps: findings.flatMap(({ steps }) => steps) };
    };
    export const excuses = (report: RacesReport) => ({ ...report, wallMs: 0 }).excuses;
    export const kinds = (report: RacesReport) => ({ ...report.tried, runs: 0 }).kinds;
    export const reasons = (report: RacesReport): string[] => report.excuses.map(({ why }) => why);
    export const warm = ({ tried }: RacesReport): number => tried.warmRuns;
    export const picked = ({ excuses }: Omit<RacesReport, 'wallMs'>): number => excuses.length;
    export const field: keyof RacesReport['tried'] = 'kinds';
    // @ts-expect-error
    export const misspelled = (report: RacesReport) => report.excusess;`,
  'events.ts': `
    import type { EventDescription } from 'kelpie-dst';
    export const minor = (description: EventDescription) => ({ ...description, importance: 1 });`,
  'wrappers.ts': Object.entries({ 'kelpie-dst': library, 'kelpie-dst/kelpie': actors, 'kelpie-dst/real': real })
    .flatMap(wrappersOf)
    .join('\n'),
  'counted.ts': `
    import { workload } from 'kelpie-dst';
    export const counted = (...[name, options, setUp]: Parameters<typeof workload<'set'>>) =>
      workload(name, options, async (sim) => {
        const system = await setUp(sim);
        return { ...system, add: (value, client) => system.add(value, client) };
      });`,
  'stop.ts': `
    import { simulation } from 'kelpie-dst';
    export default simulation('shutdown', async (sim) => {
      const host = sim.host('app', './app.js');
      await sim.sleep(500).then(host.stop);
      await host.finished.then(host.stop, host.stop);
      await Promise.all(['once'].map(host.stop));
      await host.stop({ killAfterMs: 100 });
      await Promise.resolve({ killAfterMs: 100 }).then(host.stop);
      const options: Parameters<typeof host.stop>[0] = { killAfterMs: 100 };
      await host.stop(options);
      // @ts-expect-error
      await host.stop({ killAfterMs: '100' });
    });`,
});
afterAll(() => rmSync(project, { recursive: true }));

test.each([
  ['strict.js', {}, /^supervised: caveat .* set 'failsOnCrash: true'/m],
  ['short-state.js', {}, /^$/],
  ['namesake.js', {}, /^timeout: caveat .* throw the OperationFailed that 'kelpie-dst' exports/],
  ['namesake-in-workload.js', {}, /^timeouts: caveat .* throw the OperationFailed that 'kelpie-dst' exports/m],
  ['own-skip.js', {}, /player +skip track\W+3/],
  ['seeds.js', { DST_SEED: '77' }, /^nothing: only seed 77 runs, because the environment variable DST_SEED/],
  ['seeds.js', { DST_SEED: '0xbeef' }, /^nothing: the environment variable DST_SEED is ignored/],
])('%s works with %j', (program, variables, printed) => {
  const { code, stdout, stderr } = node(project, [program], variables);
  expect(code, stderr).toBe(0);
  expect(stdout + stderr).toMatch(printed);
});

test('one worker beside two apps passes, with a warning under the id that 0.5.0 has accepted', () => {
  const { code, stdout, stderr } = kelpie(project, 'races ./app.races.js --workers 1 --triples 0 --json'.split(' '));
  expect(code, stderr).toBe(0);
  const { findings, tried } = JSON.parse(stdout);
  expect(findings).toMatchObject([{ level: 'warning', remedy: expect.stringContaining('counter: {'), accepted: 'only one counter runs' }]);
  expect(tried.onTwoInstances).toBeGreaterThan(0);
});

test('typed programs compile, with their declarations', () => {
  expect(node(project, ['node_modules/typescript/bin/tsc', '-p', '.'])).toMatchObject({ code: 0, stdout: '' });
});
