/** A Node program that logs its steps, checked against the spec that its simulation names, by every command. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

const IMPORTS = `import { loadSpec, simulation } from 'kelpie-dst';
const mappingOf = (actionOf) => ({
  eventTypes: ['log'],
  start: (instances) => ({ observe: ({ text }) => instances.see('gate', { key: text, steps: [{ action: actionOf(text) }] }) }),
});
const printing = (...args) => (sim) => sim.host('gate', './gate.js', { args }).finished;
`;

const FILES = {
  'package.json': '{ "type": "module" }',
  'sim/Gate.tla': `---- MODULE Gate ----
VARIABLE state
Start == state = "closed"
Open == state = "closed" /\\ state' = "open"
Close == state = "open" /\\ state' = "closed"
Jam == state = "open" /\\ state' = "jammed"
Next == Open \\/ Close \\/ Jam
Movable == state # "jammed"
====`,
  'sim/Gate.cfg': 'INIT Start\nNEXT Next\nINVARIANT Movable\n',
  'sim/Other.cfg': 'INIT Start\nNEXT Open\n',
  'sim/gate.js': 'for (const step of process.argv.slice(2)) console.log(step);',
  'sim/gate.sim.js': `${IMPORTS}
const specs = [{ module: './Gate.tla', mapping: mappingOf((text) => text) }];
export const twice = simulation('twice', { specs }, printing('Open', 'Open'));
export const jams = simulation('jams', { specs }, printing('Open', 'Jam'));
export const words = simulation('words', { specs: [{ module: './Gate.tla', mapping: mappingOf((text) => ({ up: 'Open', down: 'Close' })[text]) }] }, printing('up', 'down'));`,
  'sim/loaded.js': `${IMPORTS}
export const spec = await loadSpec({ module: './sim/Gate.tla', mapping: mappingOf((text) => text) });
export default simulation('loaded', printing('Close'));`,
  'sim/plain.js': `${IMPORTS}export default simulation('plain', printing('Open'));`,
  'sim/other.js': `${IMPORTS}
export default simulation('other', { specs: [{ module: './Gate.tla', config: './Other.cfg', mapping: mappingOf(String) }] }, printing('Open'));`,
};

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-spec-simulation-'));
beforeAll(() => {
  for (const name of ['node_modules', 'sim']) mkdirSync(join(folder, name));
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

test('a storm checks each simulation with its own mapping, and spec trace explains the saved failure', { tags: 'full' }, () => {
  const storm = kelpie('storm', '--seeds', '1', '--workers', '1', '--out', 'found');
  expect(storm).toMatchObject({ status: 1, stdout: expect.stringContaining('jams 1 (1 failed), twice 1 (1 failed), words 1') });
  const shrunk = readdirSync(join(folder, 'found', 'failures')).find((name) => /open-by-log.*\.min\.json$/.test(name)) ?? '';
  const { status, stdout } = kelpie('spec', 'trace', join('found', 'failures', shrunk));
  expect(status).toBe(1);
  expect(stdout).toContain('verdict spec-divergence, as before');
  expect(stdout).toContain("Gate, instance 'gate': the spec does not allow observation 2 of 2: Open");
});

test('spec trace reads what the program printed, and evaluates the invariants of the spec', { tags: 'full' }, () => {
  expect(kelpie('run', '--scenario', 'jams', '--seed', '1', '--trace', 'run.jsonl').status).toBe(1);
  const { status, stdout } = kelpie('spec', 'trace', 'run.jsonl', '--scenario', 'jams');
  expect(status).toBe(1);
  expect(stdout).toMatch(/^ ✗ GateTrace1 +embedded +1 +2 violated /m);
  expect(stdout).toContain("instance 'gate' violates the invariant Movable at Jam");
  expect(kelpie('spec', 'trace', 'run.jsonl')).toMatchObject({ status: 1, stdout: expect.stringContaining('invariant Movable') });
});

test('spec coverage shows what the runs never do', () => {
  const { status, stdout } = kelpie('spec', 'coverage', '--scenario', 'words', '--seeds', '1', '--workers', '1');
  expect(status).toBe(0);
  expect(stdout).toMatch(/^Gate +2 +3 /m);
  expect(stdout).toContain('Gate: no run takes Jam');
});

test('an exported result of loadSpec checks the simulations of its module', { tags: 'full' }, () => {
  const { stdout } = kelpie('run', '--scenario', './sim/loaded.js', '--seed', '1', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'spec-divergence', spec: { Gate: { divergences: 1 } } });
});

test.each([
  [['--scenario', './sim/plain.js'], 'no spec describes plain'],
  [['--scenario', './sim/other.js', '--scenario', './sim/gate.sim.js'], 'have different specs or configurations with the name Gate'],
  [['Gait'], "there is no spec 'Gait'"],
])('spec coverage %s is wrong usage', { tags: 'full' }, (args, message) => {
  expect(kelpie('spec', 'coverage', ...args)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) });
});
