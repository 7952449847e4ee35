/** What the compiler infers for users. `npm run types` checks it. */
import { expect, expectTypeOf } from 'vitest';
import {
  defineRaces,
  defineScenario,
  type HostHandle,
  type Instances,
  postgres,
  type RaceHost,
  type RacesDefinition,
  type Scenario,
  type Sim,
  type SimulationProgram,
  type SpecMapping,
} from './index.js';
import { simTest } from './vitest.js';

const service = { app: './server.js', requests: {} };
declare const anyHosts: Record<string, RaceHost>;
declare const isLarge: boolean;
declare const program: SimulationProgram;

defineRaces({
  ...service,
  hosts: { db: postgres(), other: { program: postgres(), restart: 'always' }, fake: (host) => host.sleep(1), worker: './worker.js' },
  setUp(_send, { db, other, worker, app }) {
    expectTypeOf(db).toHaveProperty('query');
    expectTypeOf(other).toHaveProperty('query');
    expectTypeOf(worker).not.toHaveProperty('query');
    expectTypeOf(app).toEqualTypeOf<HostHandle<unknown> | undefined>();
    return 7;
  },
}) satisfies RacesDefinition<number>;
defineRaces<number>({ ...service, hosts: { db: postgres() }, setUp: () => 7 });
defineRaces({ ...service, setUp: (_send, { db }) => db?.name, hosts: { db: postgres(), fake: (host) => host.sleep(1) } });
defineRaces({ ...service, hosts: anyHosts, skip: [String(1)] });
defineRaces({ ...service, hosts: isLarge ? { db: postgres() } : { worker: './worker.js' } });
defineRaces({ ...service, hosts: isLarge ? { db: postgres() } : {} });
defineRaces({ ...service, hosts: { ...(isLarge && { db: postgres() }), fake: { program: (host) => host.sleep(1), outside: true } } });
// @ts-expect-error The option is misspelled.
defineRaces({ ...service, hosts: { worker: { program: './worker.js', restrat: 'always' } } });

simTest('a program', { faults: ['crash/kill', 'my/own'], retry: 1 }, program);
simTest('the context', ({ task, sim }) => sim.eventually(task.name, () => expect(1).toBe(1), { withinMs: 1 }), 5_000);
simTest.skip.each([1, 3])('a value', (count, sim) => sim.sleep(count));
simTest.each([[1, 'a']])('a row', { seeds: 1 }, (count, name, sim) => sim.host(name, () => count.toFixed()));
simTest.for([{ count: 1 }])('an object', ({ count }, sim) => sim.sleep(count));
simTest
  .extend<{ list: number[] }>({ list: ({ sim }, use) => use([sim.now()]) })
  .extend('host', async ({ list }) => list.join())
  .extend('port', 80)('fixtures', ({ list, host, port, sim }) => {
  expectTypeOf({ list, host, port, sim }).toEqualTypeOf<{ list: number[]; host: string; port: number; sim: Sim }>();
});
expectTypeOf<Parameters<typeof simTest>[2]>().toEqualTypeOf<SimulationProgram>();
expectTypeOf<Parameters<Sim['host']>[1]>().toEqualTypeOf<string>();
expectTypeOf<Parameters<typeof defineRaces>[0]>().toExtend<RacesDefinition>();

expectTypeOf<Scenario>().not.toHaveProperty('auditBaseline');
const annotated: SpecMapping = { start: (instances: Instances) => ({ observe: () => instances.see('one', { key: 'a', steps: [] }) }) };
const logged: SpecMapping = { start: (instances) => ({ observe: () => instances.see('one', { key: 'a', steps: [{ state: { n: 1 } }] }) }) };
for (const mapping of [annotated, logged]) mapping.start({ see: () => undefined, leave: () => undefined });
defineScenario({ id: 'logged', client: async () => undefined, specs: [{ module: './Lock.tla', hidden: ['Timeout'] }] });
