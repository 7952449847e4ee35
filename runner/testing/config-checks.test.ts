import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { simulation } from '../../src/node/simulation.js';
import { checkOf } from './check.js';

const POSITIVE = `{ id: 'positive', statement: 'every charge is positive', kind: 'always', eventTypes: ['charged'],
  start: () => ({ observe: ({ body, at, index }) => (body.cents > 0 ? undefined : { expected: 'above 0', seen: 'a refund', atMicros: at, nodes: [], event: index }) }) }`;
const DOOR = {
  'Door.tla': `---- MODULE Door ----\nVARIABLE open\nInit == open = FALSE\nOpen == open = FALSE /\\ open' = TRUE\nNext == Open\n====\n`,
  'Door.cfg': 'INIT Init\nNEXT Next\nCHECK_DEADLOCK FALSE\n',
};

function checked(config: string, program, options = {}): Promise<void> {
  const project = projectWith({ 'kelpie-dst.config.mjs': `export default ${config};`, ...DOOR });
  const shop = simulation('shop', async (sim) => void (await sim.host('shop', async (host) => program(host)).finished));
  return checkOf('check', shop, { seeds: 20, ...options }, false)({ file: join(project, 'test', 'shop.test.js'), again: () => '' });
}

const charges = (cents: number) => (host) => host.tracer.emit({ type: 'charged', cents });
const opens = (times: number) => () => Array.from({ length: times }, () => console.log(JSON.stringify({ action: 'Open' })));
const idle = () => undefined;

test.each([
  ['an invariant', `{ invariants: [${POSITIVE}] }`, charges(-1), /a refund/],
  ['a spec', "{ specs: [{ module: './Door.tla' }] }", opens(2), /Open/],
  ['a spec that names it and gets no step', "{ specs: [{ module: './Door.tla', scenarios: ['shop'] }] }", idle, /Door/],
  ['a config that does not load', '{ invariants: missing }', idle, /does not load.*missing is not defined/],
])('a test fails for %s of the config', { tags: 'slow' }, (_name, config, program, message) =>
  expect(checked(config, program)).rejects.toThrow(message),
);

test.each([
  ['an invariant that holds', `{ invariants: [${POSITIVE}] }`, charges(1)],
  ['an invariant of other tests', `{ invariants: [${POSITIVE}] }`, idle],
  ['a spec that allows its steps', "{ specs: [{ module: './Door.tla' }] }", opens(1)],
  ['a spec of which it takes no step', "{ specs: [{ module: './Door.tla' }] }", idle],
  ['a spec of another simulation', "{ specs: [{ module: './Door.tla', scenarios: ['other'] }] }", opens(2)],
])('a test passes with %s', { tags: 'slow' }, (_name, config, program) => expect(checked(config, program)).resolves.toBeUndefined());

test("a test's own invariant replaces that of the config with its id", async () => {
  const own = { id: 'positive', statement: 'anything goes', kind: 'always', start: () => ({ observe: () => undefined }) };
  await expect(checked(`{ invariants: [${POSITIVE}] }`, charges(-1), { invariants: [own] })).resolves.toBeUndefined();
});
