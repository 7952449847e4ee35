/** A user's config supplies what Kelpie's catalogue does: invariants, specs, known bugs and descriptions of events. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

const FILES = {
  'package.json': '{ "type": "module" }',
  'Door.tla': `---- MODULE Door ----
VARIABLE open
Init == open = FALSE
Open == ~open /\\ open' = TRUE
Close == open /\\ open' = FALSE
Next == Open \\/ Close
====`,
  'Door.cfg': 'INIT Init\nNEXT Next\n',
  'doors.sim.js': `import { defineScenario, simulation } from 'kelpie-dst';
export const doors = defineScenario({
  id: 'doors',
  faults: 'none',
  parts: { moves: [['front', 'Open'], ['front', 'Close']] },
  serve: () => new Promise(() => undefined),
  async client({ tracer }, { parts }) {
    for (const [door, action] of parts.moves) tracer.emit({ type: 'door', door, action });
  },
});
export const alarm = simulation('alarm', (sim) => sim.host('hall', async (host) => host.tracer.emit({ type: 'alarm' })).finished);
export const quiet = simulation('quiet', async () => undefined);
export const silent = simulation('silent', async () => undefined);`,
  'kelpie-dst.config.js': `import { defineConfig, defineInvariant } from 'kelpie-dst';
const observe = (instances) => ({ body }) => instances.see(body.door, { key: body.action, steps: [{ action: body.action }] });
const parts = () => ({ moves: [['front', 'Open'], ['back', 'Open'], ['front', 'Close'], ['front', 'Close']] });
export default defineConfig({
  scenarios: ['./doors.sim.js'],
  invariants: [defineInvariant({
    id: 'no-alarm', statement: 'No alarm rings.', kind: 'always', eventTypes: ['alarm'],
    start: () => ({ observe: ({ at, index }) => ({ expected: 'silence', seen: 'an alarm', atMicros: at, nodes: [], event: index }) }),
  })],
  specs: [{ module: './Door.tla', scenarios: ['doors', 'silent'], mapping: { eventTypes: ['door'], start: (instances) => ({ observe: observe(instances) }) } }],
  bugs: [
    { id: 'closes-twice', summary: 'closes a closed door', parts },
    { id: 'diverges', summary: 'the same', violates: 'Door', parts },
    { id: 'rings', summary: 'the same, with a check that does not notice it', violates: 'no-alarm', parts },
  ],
  events: { door: { sentence: ({ door, action }) => action.toLowerCase() + 's the ' + door + ' door', subject: ({ door }) => door, importance: 60 } },
});`,
};

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-config-'));
beforeAll(() => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(import.meta.dirname, '..', '..'), join(folder, 'node_modules', 'kelpie-dst'));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
});
afterAll(() => rmSync(folder, { recursive: true }));

const kelpie = (...args: string[]) =>
  spawnSync(process.execPath, [bin, ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, XDG_CACHE_HOME: join(folder, 'cache') },
  });
const run = (id: string, ...more: string[]) => kelpie('run', '--scenario', `./doors.sim.js#${id}`, '--seed', '1', ...more);

test('a spec checks the scenarios that it names, and fails one in which it sees nothing', { tags: 'full' }, () => {
  expect(JSON.parse(run('doors', '--json').stdout)).toMatchObject({ verdict: 'pass', spec: { Door: { steps: 2 } } });
  expect(run('quiet').status).toBe(0);
  expect(run('silent')).toMatchObject({ status: 1, stdout: expect.stringContaining('the mapping observed nothing') });
});

test('a known bug diverges from the spec, and the report follows its subject in its own words', () => {
  const { status, stdout } = run('doors', '--bug', 'closes-twice');
  expect(status).toBe(1);
  expect(stdout).toContain('spec-divergence');
  expect(stdout.match(/\w+s the \w+ door/g)).toEqual(['opens the front door', 'closes the front door', 'closes the front door']);
});

test('bugs measures the known bugs of the project', { tags: 'full' }, () => {
  const { status, stdout } = kelpie('bugs', '--scenario', 'doors', '--storms', '1', '--seeds', '2', '--workers', '1');
  expect([status, stdout]).toEqual([1, expect.stringContaining('2 of 3 known bugs found; not found: rings')]);
  expect(kelpie('bugs', '--default-storm', '5')).toMatchObject({ status: 2, stderr: expect.stringContaining('use --seeds 5') });
});

test('an invariant is checked in every simulation, and those of Kelpie are not loaded', { tags: 'full' }, () => {
  expect(run('alarm')).toMatchObject({ status: 1, stdout: expect.stringContaining('No alarm rings.') });
  expect(JSON.parse(kelpie('list', 'invariants', '--json').stdout)).toMatchObject([{ id: 'no-alarm' }]);
});
