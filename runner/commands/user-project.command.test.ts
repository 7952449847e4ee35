/** The commands in a user's project: what they run by default, the commands that they print, and case files that were moved. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { shellCommand } from '../../reports/shell-command.js';
import { bin } from '../fixtures/built.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-project-'));
  write('package.json', '{}');
});
afterEach(() => rmSync(folder, { recursive: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

/** Runs a line in a shell in which `npx kelpie-dst` is the built command. */
function paste(line: string) {
  const npx = `npx() { shift; ${shellCommand([process.execPath, bin])} "$@"; }`;
  const { status, stdout, stderr } = spawnSync('sh', ['-c', `${npx}\n${line}`], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

const kelpie = (...args: readonly string[]) => paste(shellCommand(['npx', 'kelpie-dst', ...args]));
const storm = (...args: readonly string[]) => kelpie('storm', '--seeds', '1', '--workers', '1', '--no-shrink', ...args);
const commandsIn = (text: string): readonly string[] => text.match(/npx kelpie-dst .*/g) ?? [];
const failing = (...names: readonly string[]): string =>
  `import { simulation } from 'kelpie-dst';\n${names.map((name) => `export const ${name} = simulation('${name}', async (sim) => sim.assert(false, '${name} fails'));`).join('\n')}`;
const savedIn = (out: string): string =>
  join(out, 'failures', readdirSync(join(folder, out, 'failures')).find((name) => name.endsWith('.json')) ?? '');

test.each([
  ['calls process.exit(0)', 'process.exit(0);'],
  ['calls it after its work', 'Promise.resolve().then(() => process.exit(0));'],
  ['never finishes loading', 'await new Promise(() => {});'],
])('an imported script that %s is no pass', (_, script) => {
  write('seed.mjs', script);
  write('one.sim.mjs', `import './seed.mjs';\n${failing('one')}`);
  expect(storm('--json')).toMatchObject({ code: 2, stderr: expect.stringContaining('before the command had a result') });
});

test('a script that ends the process after the command does not hide its failure', { tags: 'full' }, () => {
  write('one.sim.mjs', `process.on('beforeExit', () => process.exit(0));\n${failing('one')}`);
  expect(storm().code).toBe(1);
});

test('a bare storm runs every simulation of the project, and none of packages or build output', { tags: 'full' }, () => {
  write('src/build/two.sim.ts', failing('one', 'two'));
  write('three.sim.mjs', failing('three'));
  write(
    'tsconfig.json',
    '{ "compilerOptions": {\n// "outDir": "src",\n/*\n"outDir": "src",\n*/ "paths": { "@/*": ["./*"] }, "outDir": "./lib" } }',
  );
  for (const path of ['node_modules/p/a.sim.js', 'dist/a.sim.js', 'lib/a.sim.js', '.cache/a.sim.ts', 'src/build/two.sim.js', 'a.sim.d.ts'])
    write(path, 'throw new Error("not a source");');
  expect(storm()).toMatchObject({ code: 1, stdout: expect.stringContaining('0 of 3 runs passed') as string });
  expect(kelpie('run', '--seed', '1', '--sim-time', '1s')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("--scenario './src/build/two.sim.ts#one'") as string,
  });
  expect(kelpie('run', '--scenario', 'two').stdout).toContain('two fails');
  expect(kelpie('run', '--scenario', 'wal-recovery', '--seed', '3').code).toBe(0);
  expect(kelpie('list', 'bugs').stdout).toContain('racy-claim');
  write('four.sim.tsx', failing('four'));
  write('tsconfig.build.json', `{ "compilerOptions": { "outDir": "\${configDir}/built" } }`);
  for (const path of ['four.sim.js', 'built/a.sim.js']) write(path, 'throw new Error("not a source");');
  expect(storm()).toMatchObject({ code: 1, stdout: expect.stringContaining('0 of 4 runs passed') as string });
});

test("the list has the project's simulations before the built-in ones, even if a storm cannot start", { tags: 'full' }, () => {
  for (const path of ['a.sim.ts', 'b.sim.ts']) write(path, failing('one'));
  write('c.sim.ts', 'export default (');
  const { code, stdout, stderr } = kelpie('list', 'scenarios');
  expect(stdout).toMatch(/^one +\.\/a\.sim\.ts .*\none +\.\/b\.sim\.ts [^]*\nkelpie-cluster +built-in /);
  expect([code, stderr]).toEqual([0, expect.stringMatching(/left out of the list: .*c\.sim\.ts/)]);
  expect(storm().code).toBe(2);
});

test('the first line says when a built-in scenario runs instead', { tags: 'full' }, () => {
  const quick = ['run', '--seed', '1', '--profile', 'none', '--sim-time', '100ms'];
  expect(kelpie(...quick).stdout).toMatch(/^No simulations found .* built-in scenarios, not your code/);
  const { stdout, stderr } = kelpie(...quick, '--json');
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass' });
  expect(stderr).toContain('No simulations found');
  write('package.json', '{ "name": "kelpie-dst" }');
  write('examples/a.sim.ts', failing('one'));
  expect(kelpie(...quick).stdout).toMatch(/^seed 1 /);
});

test('a pattern of the config without a match is an error', { tags: 'full' }, () => {
  write('kelpie-dst.config.mjs', "export default { scenarios: ['sim/*.sim.*'] };");
  write('sim/deeper/a.sim.ts', failing('one'));
  expect(storm()).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("'sim/*.sim.*' in ./kelpie-dst.config.mjs matches no") as string,
  });
});

test('printed commands work when pasted into a shell', { tags: 'full' }, () => {
  write(`-it's "$HOME" #1/a.sim.ts`, failing('one'));
  const out = `-my 'results' $PWD`;
  const commands = commandsIn(storm(`--out=${out}`, '--profile', 'swarm').stdout);
  expect(commands).toEqual([expect.stringMatching(/ run .* --profile swarm --hash \S+$/), expect.stringContaining(' replay ')]);
  const next = commands.flatMap((command) => {
    const { code, stdout } = paste(command);
    expect({ command, code }).toEqual({ command, code: 1 });
    return commandsIn(stdout);
  });
  const shrunk = paste(`${next.find((command) => command.includes(' shrink '))} --workers 1 --json`);
  expect(paste((JSON.parse(shrunk.stdout) as { reproduce: string }).reproduce).stdout).toContain('reproduced');
});

test('a moved case file finds its own module, even if an earlier version saved it', { tags: 'full' }, () => {
  write('my tests/a.sim.ts', failing('one'));
  write('a.sim.ts', failing('one').replace('false', 'true'));
  storm('--scenario', './my tests/a.sim.ts', '--out', 'my tests/found');
  const saved = JSON.parse(readFileSync(join(folder, savedIn('my tests/found')), 'utf8')) as object;
  const former = (reproduce: string): object => ({ ...saved, moduleInProject: undefined, reproduce });
  const replay = (file: object) => {
    write('kept/cases/a.json', JSON.stringify(file));
    return kelpie('replay', 'kept/cases/a.json');
  };
  // From its new place, the relative path leads to the other a.sim.ts.
  expect(replay(saved).stdout).toContain('reproduced');
  expect(replay(former('npx kelpie-dst run --scenario ./my tests/a.sim.ts --seed 0')).stdout).toContain('reproduced');
  expect(replay(former('npx kelpie-dst replay my tests/found/failures/01.min.json')).stdout).toContain('reproduced');
  write('b.json', JSON.stringify(former('')));
  expect(kelpie('replay', 'b.json').stderr).toContain('may be ./a.sim.ts or ./my tests/a.sim.ts');
});

test('a case file opens although another simulation of its module cannot run', { tags: 'full' }, () => {
  write('late.mjs', '');
  const late = JSON.stringify(join(folder, 'late.mjs'));
  const refused = `simulation('other', async (sim) => sim.host('a', () => import(String(${late}))).finished)`;
  write('two.sim.js', `${failing('one')}\nexport const other = ${refused};`);
  storm('--scenario', './two.sim.js#one', '--out', 'found');
  for (const flags of [[], ['--scenario', './two.sim.js']])
    expect(kelpie('replay', savedIn('found'), ...flags)).toMatchObject({ code: 1, stderr: '' });
});

test('printed commands keep the faults of the config', { tags: 'full' }, () => {
  const program =
    "sim.host('server', (host) => host.handle(() => 1)); await sim.host('ann', (host) => host.request('server', 1)).finished;";
  write(
    'a.sim.ts',
    `import { simulation } from 'kelpie-dst'; export default simulation('one', { faults: ['network/mute'] }, async (sim) => { ${program} });`,
  );
  const draw = 'draw: (_, { chaosMicros }) => ({ startMicros: 0, durationMicros: chaosMicros }), shrink: () => [], check() {}';
  const fault = `{ id: 'network/mute', summary: 'drops all', needs: ['network'], core: true, seam: 'packet', ${draw}, judge: () => ({ kind: 'drop' }) }`;
  write('kelpie-dst.config.mjs', `export default { scenarios: ['./a.sim.ts'], faults: [${fault}] };`);
  const commands = commandsIn(storm('--out', 'found').stdout);
  expect(commands.map((command) => paste(command).code)).toEqual([1, 1]);
});
