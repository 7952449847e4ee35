/** Checks whose messages are alike, from their groups to `replay`. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import type { StormReport } from '../../../../reports/storm-report.js';
import { UserProject } from '../../../fixtures/user-project.js';

const project = new UserProject();
afterAll(() => project.remove());

function write(body: string, accepted: readonly (string | null | undefined)[] = []): void {
  project.write({
    'shop.sim.js': `import assert from 'node:assert'; import fc from 'fast-check'; import { simulation } from 'kelpie-dst';
      export default simulation('shop', async (sim) => {\n${body}\n});`,
    'shop.sim.accepted.json': JSON.stringify(Object.fromEntries(accepted.map((id) => [id, 'known']))),
  });
}

function storm(seeds = 4) {
  const { code, output } = project.shell(`npx kelpie-dst storm --seeds ${seeds} --workers 1 --json 2>/dev/null`);
  const report = JSON.parse(output) as StormReport;
  return { code, report, causes: report.failures.flatMap((kind) => kind.causes ?? []) };
}

const HELPER = "const same = async (seen, n) => { await sim.sleep(1); sim.assert(seen === n, 'expected ' + n + ', got ' + seen); };";

test('an accepted assertion survives an edit, and hides no later one with the same words', () => {
  write(`${HELPER} await same(9, 10);`);
  const id = storm().causes[0]?.id;
  write(`\n${HELPER}\nawait same(9, 10);\nawait same(70, 40);`, [id, 'shpo/assert-0a1b2c3d@kill']);
  const { code, causes, report } = storm();
  expect(code).toBe(1);
  expect(causes).toMatchObject([{ message: 'assert: expected 40, got 70' }, { id, accepted: 'known', count: 4, cutShort: 0 }]);
  expect(report.failures[0]?.place).toEqual(['shop.sim.js:4', 'shop.sim.js:6']);
  expect(report.accepted).toEqual({ runs: 0, unseen: ['shpo/assert-0a1b2c3d@kill'] });
  expect(project.shell(causes[0]?.reproduce ?? '')).toMatchObject({ code: 1, output: expect.stringContaining('expected 40, got 70') });
});

const BY_MESSAGE = 'shop/assert-66dd43fb@no-fault';

test('an id from the message accepts its only failure, and a crash behind it only cuts the run short', () => {
  write(`${HELPER} if (sim.random.chance(1, 2)) await same(9, 10); else return; null.total;`, [BY_MESSAGE]);
  const { code, causes } = storm();
  expect({ code, causes }).toMatchObject({ code: 0, causes: [{ acceptedAs: BY_MESSAGE, cutShort: causes[0]?.count }] });
});

test('it accepts nothing if it could hide another failure, and the report has its replacement with the reason', () => {
  write(`${HELPER} await same(9, 10); await same(70, 40);`, [BY_MESSAGE]);
  const { code, causes, report } = storm();
  expect({ code, causes }).toMatchObject({ code: 1, causes: [{ message: 'assert: expected 10, got 9' }] });
  expect(report.caveats).toMatchObject([{ text: expect.stringContaining(`replace it with: "${causes[0]?.id}": "known"`) }]);
});

test('one assertion has a group for each message that it passes on, but not for each number or quoted value in its own message', () => {
  write(`for (const text of ['the order was charged twice', 'the order was never shipped']) sim.assert(Math.random() > 0.3, text);
    sim.assert(sim.now() < 0, JSON.stringify(sim.random.pick(['ann', 'bob', 'eve'])) + ' is overdrawn by ' + sim.random.int(99));`);
  expect(storm(30).causes).toHaveLength(3);
});

// A storm in which no run passes is undecided, even if all its failures are accepted.
test.for([
  ["sim.always('n', () => false); await sim.sleep(5); null.total;", 1, 0],
  ["await sim.eventually('n', () => false, { withinMs: 50 });", 3, 4],
  ['assert.ok(sim.now() < 0);', 3, 4],
] as const)('goes on past %s only if that is sound', { tags: 'full' }, ([check, code, cutShort]) => {
  write(check);
  write(`\n${check} assert.equal(1, 2);`, [storm().causes[0]?.id]);
  const again = storm();
  expect([again.code, again.causes.at(-1)?.cutShort]).toEqual([code, cutShort]);
});

test('shrink keeps its failure, and replay tells it from a similar one', () => {
  const body = (limit: number): string => `const [items, limit] = [sim.draw(fc.integer({ min: 0, max: 1000 })), ${limit}];
    sim.assert(items < limit, 'the order was charged twice');
    sim.assert(items < 3, 'the order was never shipped');`;
  write(body(20));
  project.shell('npx kelpie-dst shrink 1 --workers 1 --out small.json');
  expect(JSON.parse(project.read('small.json')).expected.signature).toBe('assert: the order was charged twice');
  write(body(2_000));
  expect(project.shell('npx kelpie-dst replay small.json --json').output).toMatch(/"outcome": *"changed"/);
});
