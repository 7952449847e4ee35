/** Runs the commands that pages show in a real browser. */
// @module-tag slow
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { CASE_IN_PAGE, dataIn } from '../../reports/page/document.js';
import { hasChromium } from '../fixtures/chromium.js';
import { readerOf, textOf } from './fixtures/reader.js';

const PASSWORD = 'madeUp7c1e55b09d3f42aa';

const PAY = `async (sim) => {
  const charges = [];
  sim.host('bank', (host) => host.handle((order) => charges.push(order)));
  const pay = (host) => host.request('bank', 'order 1').catch(() => isBuggy && pay(host));
  await sim.host('shop', pay).finished;
  assert.deepEqual(charges.slice(1), []);
}`;
const IMPORTS = "import assert from 'node:assert/strict'; import { isBuggy } from './switches.js';";

const { project, open, shell } = readerOf({
  '.gitignore': 'settings.local.json\n',
  'settings.local.json': JSON.stringify({ database: { password: PASSWORD } }),
  'switches.js': `import settings from './settings.local.json' with { type: 'json' };
    const { DATABASE_URL } = process.env;
    export const isBuggy = process.env.BUG === '1' && settings.database !== undefined;`,
  'pay.sim.js': `${IMPORTS} import { simulation } from 'kelpie-dst';
    export default simulation('charged once', { faults: ['network/loss'] }, ${PAY});`,
  'pay.test.js': `${IMPORTS} import { simTest } from 'kelpie-dst/vitest';
    simTest('charged once', { faults: ['network/loss'] }, ${PAY});`,
  'node.test.js': `import { test } from 'node:test'; import { check } from 'kelpie-dst'; import pay from './pay.sim.js';
    test('pay', () => check(pay));`,
  'pool.test.js': `import { simTest } from 'kelpie-dst/vitest';
    simTest('never closed twice', async (sim) => {
      let closes = 0;
      await sim.calls().run({ open: [() => {}], close: [() => sim.assert(++closes < 2, 'closed twice')] });
    });`,
});

const AGAIN = '.commands code';
const FAILS = { code: 1, output: expect.stringContaining("+   'order 1'") };
const pageIn = (output: string): string => /See it in a browser: (\S+)/.exec(output)?.[1] ?? expect.fail(output);

describe.skipIf(!hasChromium)('the pages of a storm, after its directory was renamed', () => {
  beforeAll(async () => {
    const storm = 'kelpie-dst storm --scenario ./pay.sim.js --seeds 60 --workers 1 --out found';
    expect((await shell(`BUG=1 DATABASE_URL=db.internal:5432/shop UNRELATED=1 ${storm}`)).code).toBe(1);
    renameSync(join(project.directory, 'found'), join(project.directory, "ann's storm"));
  });

  test.each(['file', 'http'] as const)('have commands that repeat the failure, over %s', async (over) => {
    const page = await open("ann's storm/index.html", { over });
    const seed = /seed (\d+)$/.exec(await textOf(page, '.card a'))?.[1];
    expect(await textOf(page, '.card dl')).toMatch(new RegExp(`Seeds\\s+[\\d, ]*\\b${seed}\\b`));
    expect(await textOf(page, '.card code')).toMatch(new RegExp(`^BUG=1 npx kelpie-dst run --scenario ./pay.sim.js --seed ${seed} --hash`));
    if (over === 'file') expect(await shell(await textOf(page, '.card code'))).toEqual(FAILS);

    await page.locator('.card a').first().click();
    expect(await textOf(page, '.top')).toContain(`the shrunk case of seed ${seed}`);
    expect(await textOf(page, '.commands small')).toContain('Also set DATABASE_URL');
    expect(await shell(await textOf(page, AGAIN))).toEqual({ code: 1, output: expect.stringContaining('reproduced') });

    await page.getByLabel(/^Keep network\/loss/).uncheck();
    expect(await shell(await textOf(page, '.without code'))).toEqual({ code: 0, output: expect.stringContaining('verdict pass') });
  });

  test('have a command that shrinks, and a button that copies', { tags: 'full' }, async () => {
    const page = await open("ann's storm/index.html", { over: 'http' });
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.locator('.card .copy').first().click();
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(await textOf(page, '.card code'));
    await page.locator('.card a').first().click();
    expect((await shell(await textOf(page, '.smaller code'))).output).toMatch(/replay 01-[\w-]+\.min\.json/);
  });
});

test("a page has neither the user's code nor private values, and replay refuses a fault that it lacks", async () => {
  await shell(
    `BUG=1 DATABASE_URL=db.internal:5432/shop kelpie-dst run --scenario ${project.directory}/pay.sim.js --seed 1 --html one.html`,
  );
  const html = project.read('one.html');
  const whole = [html, dataIn(html, 'failure'), dataIn(html, CASE_IN_PAGE)].join();
  expect(whole).toContain('BUG=1 npx kelpie-dst run --scenario ./pay.sim.js --seed 1');
  for (const text of [PASSWORD, 'isBuggy', 'db.internal', project.directory]) expect(whole).not.toContain(text);
  expect(await shell('kelpie-dst replay one.html --without-fault crash/kill')).toEqual({
    code: 2,
    output: expect.stringContaining("--without-fault: the case has no fault 'crash/kill'"),
  });
});

describe.skipIf(!hasChromium)('a failing test names its page', () => {
  test('which has the diff, and commands that run the test with and without its fault', async () => {
    const page = await open(pageIn((await shell('BUG=1 vitest run pay.test.js')).output));
    expect(await page.locator('.whole-message .added').allTextContents()).toContain("+   'order 1'\n");
    expect(await page.locator('.debug').count()).toBe(0);
    expect((await shell(await textOf(page, AGAIN))).output).toMatch(/charged once fails with seed \d+, after 1 seed/);
    await page.getByLabel(/^Keep network\/loss/).uncheck();
    const without = await textOf(page, '.without code');
    expect(await shell(without)).toEqual({ code: 0, output: expect.stringContaining('only the case in') });
    expect((await shell(without.replace(/KELPIE_WITHOUT_FAULTS=\S+/, ''))).code).toBe(1);
  });

  test('with check() too, whose exported simulation a debugger can replay', { tags: 'full' }, async () => {
    const page = await open(pageIn((await shell('BUG=1 node --test node.test.js')).output), { over: 'http' });
    expect((await shell(await textOf(page, AGAIN))).code).toBe(1);
    expect(await shell((await textOf(page, '.debug code')).replace(/ --debug --at \d+$/, ''))).toEqual(FAILS);
  });

  test('which opens on the generated calls', async () => {
    const page = await open(pageIn((await shell('vitest run pool.test.js')).output));
    expect(await textOf(page, '.levels [aria-pressed=true]')).toBe('The calls');
    expect(await page.locator('.cell:not(.effect)', { hasText: 'close(' }).count()).toBe(2);
    expect(await textOf(page, '.row.fails')).toContain('closed twice');
  });
});
