/** A failure of one machine, repeated on another. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'late.sim.js': `import { simulation } from 'kelpie-dst';
    const delayMs = Number(process.env.DELAY ?? 10);
    export default simulation('late', async (sim) => {
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      sim.assert(delayMs < 10, 'it is late');
    });`,
  'without-resolver.cjs': `const Module = require('node:module');
    const load = Module._load;
    Module._load = (name, ...rest) => load(name === 'oxc-resolver' ? 'not-installed' : name, ...rest);`,
  'pnp.cjs': "process.versions.pnp = '3';",
});
afterAll(() => project.remove());

const { node } = process.versions;
const ended = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

test('the command of a storm and its saved case tell whether a repeat is the same run', () => {
  const { output } = project.shell('kelpie-dst storm --seeds 1 --workers 1 --no-shrink --out found');
  expect(output).toContain(`Node ${node}, ${process.platform} ${process.arch}`);
  const [command = '', hash] = /npx kelpie-dst run .* --hash (\w{8})@.*/.exec(output) ?? [];
  expect(project.shell(command)).toMatchObject(ended(1, 'This is the logged run'));
  expect(project.shell(`DELAY=1 ${command}`)).toMatchObject(ended(3, 'This is not the logged run'));
  expect(project.shell(`DELAY=1 kelpie-dst replay 0 --hash ${hash}@22.0.0`)).toMatchObject(ended(3, 'node@22.0.0 -- kelpie-dst replay 0'));

  const saved = JSON.parse(project.shell('cat found/failures/01-*.json').output);
  project.write({ 'other.json': JSON.stringify({ ...saved, origin: { ...saved.origin, node: '22.0.0' } }) });
  const replayed = project.shell('DELAY=20 kelpie-dst replay other.json');
  expect(replayed).toMatchObject(ended(1, `This run has Node ${node} instead of Node 22.0.0.`));
  expect(replayed.output).toContain('node@22.0.0 -- kelpie-dst replay other.json');
});

test.each([
  ['kelpie-dst run --seed 0 --hash xyz', '--hash takes the first'],
  ['NODE_OPTIONS="-r ./without-resolver.cjs" kelpie-dst run --scenario kelpie-node --seed 1', 'install again'],
  ['NODE_OPTIONS="-r ./pnp.cjs" kelpie-dst run --seed 1', 'nodeLinker: node-modules'],
])('%s is exit code 2', (command, remedy) => {
  expect(project.shell(command)).toMatchObject(ended(2, remedy));
});

test('a pass with the events of a logged failure is no success', () => {
  const [, hash] = /hash (\w{8})/.exec(project.shell('DELAY=1 kelpie-dst run --seed 0').output) ?? [];
  for (const command of ['run --seed 0', 'replay 0'])
    expect(project.shell(`DELAY=1 kelpie-dst ${command} --hash ${hash}@${node}`)).toMatchObject(ended(3, 'but not the logged failure'));
  expect(project.shell(`DELAY=1 kelpie-dst run --seed 0 --hash ${hash}`)).toMatchObject(ended(0, 'This is the logged run'));
});
