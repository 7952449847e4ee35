/** What pages say about names, diffs and causes, in a real browser. */
// @module-tag slow
import { beforeAll, describe, expect, test } from 'vitest';
import { hasChromium } from '../fixtures/chromium.js';
import { readerOf, textOf } from './fixtures/reader.js';

const { project, open, shell } = readerOf({
  'other.config.js': "export default { test: { include: ['*.check.js'], server: { deps: { external: [/\\/dist\\//] } } } };",
  'pages.check.js': `import { simTest } from 'kelpie-dst/vitest';
    import { expect } from 'vitest';
    const cache = (value = '') => ({ size: () => value.length, clear: () => (value = undefined) });
    let runs = 0;
    simTest('matchers', { seeds: 1 }, () => expect({ id: 7, amount: 2 }, 'a list\\n- item').toEqual({ id: expect.any(Number), amount: 1 }));
    simTest('a cache', { seeds: 5 }, (sim) => sim.calls().run(cache()));
    simTest('kept state', { seeds: 3 }, async (sim) => expect((await sim.sleep(++runs), runs % 2)).toBe(0));
    simTest('заказ оплачен', { faults: ['network/loss'] }, async (sim) => {
      const charges = [];
      sim.host('bank', (host) => host.handle((order) => charges.push(order)));
      const pay = (host) => host.request('bank', 'order 1').catch(() => pay(host));
      await sim.host('shop', pay).finished;
      expect(charges).toEqual(['order 1']);
    });`,
  'losses.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('два убытка', async (sim) => {
      for (let nth = 0; nth < 300; nth++) console.log('line', await sim.sleep(1), nth);
      sim.assert(process.env.BUG !== '1', 'खो गया: ' + (Math.random() < 0.5 ? 'पैसा' : 'सूची') + ' ' + 'x'.repeat(300));
    });`,
  'app.js': `import { readFile, writeFile } from 'node:fs/promises'; import { createServer } from 'node:http';
    await writeFile('count', '0');
    createServer(async (request, response) => {
      if (request.method === 'POST') await writeFile('count', String(Number(await readFile('count', 'utf8')) + 1));
      response.end('{}');
    }).listen(3000);`,
  'app.races.js': `import { defineRaces } from 'kelpie-dst';
    export default defineRaces({ app: './app.js', requests: { add: ['POST', '/add'] } });`,
});

describe.skipIf(!hasChromium)('the page of a test', () => {
  let output = '';
  beforeAll(async () => {
    ({ output } = await shell('vitest run --config other.config.js'));
  });
  const pageOf = (id: string) => open(new RegExp(`See it in a browser: (\\S+/${id}-\\S+)`).exec(output)?.[1] ?? expect.fail(output));

  test("has Vitest's diff and its --config", async () => {
    const page = await pageOf('matchers');
    const marked = await page.locator('.whole-message :is(.added, .removed)').allInnerTexts();
    expect(marked.map((line) => line.replace(/\s+/g, ' ').trim())).toEqual([
      '- Expected',
      '+ Received',
      '- "amount": 1,',
      '+ "amount": 2,',
    ]);
    expect(await textOf(page, '.commands code')).toContain('npx vitest run --config other.config.js pages.check.js');
  });

  test('has the line that threw', async () => {
    expect(await textOf(await pageOf('a-cache'), '.whole-message')).toContain('pages.check.js:3');
  });

  test('shows the failing one of two runs that differ', async () => {
    const page = await pageOf('kept-state');
    expect(await textOf(page, '.summary')).toContain('That does not repeat');
    expect(await page.locator('.log .line.fails').count()).toBe(1);
  });

  test('has its name, and leads from a timeout to the lost response', async () => {
    const page = await pageOf('test');
    expect(await textOf(page, '.top')).toContain('kelpie-dst заказ оплачен');
    await page.locator('.row', { hasText: 'gets no response' }).click();
    await page.keyboard.press('ArrowLeft');
    expect(await textOf(page, '.log .line.picked')).toMatch(/lose .*from=bank/);
    await page.goBack();
    await expect.poll(() => textOf(page, '.log .line.picked')).toContain('gets no response');
  });
});

test.skipIf(!hasChromium)('merged shards keep their groups, variables and links, and a page its state', async () => {
  for (const n of [1, 2])
    await shell(`BUG=1 kelpie-dst storm --scenario ./losses.sim.js --seeds 8 --shard ${n}/2 --workers 1 --no-shrink --out s${n}`);
  await shell('kelpie-dst report s1 s2 --out whole && exit; rm -r s1 s2');
  const page = await open('whole/index.html');
  expect(await page.locator('.card code').allInnerTexts()).toEqual([expect.stringMatching(/^BUG=1 /), expect.stringMatching(/^BUG=1 /)]);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(1_280);

  await page.locator('.card a').last().click();
  await page.getByRole('button', { name: 'Everything' }).click();
  expect(await textOf(page, '.further')).toMatch(/^Show \d+ earlier events/);
  await page.getByLabel('Type of event').selectOption('log');
  await page.getByLabel('Resize the log').press('ArrowUp');
  const size = await page.locator('.log').getAttribute('style');
  await page.reload();
  expect([await page.getByLabel('Type of event').inputValue(), await page.locator('.log').getAttribute('style')]).toEqual(['log', size]);
  await page.getByRole('link', { name: 'All failures' }).click();
  expect(page.url()).toMatch(/whole\/index\.html$/);
});

test.skipIf(!hasChromium)('races writes an index and a page for each finding, whose words the page of replay has too', async () => {
  expect((await shell('kelpie-dst races ./app.races.js --workers 1 --out raced')).output).toContain('raced/index.html');
  const [{ kind, remedy, saved }] = JSON.parse(project.read('raced/report.json')).findings;
  const page = await open('raced/index.html');
  await page.locator('.card a').first().click();
  await shell(`kelpie-dst replay ${saved.replace(/json$/, 'html')} --html replayed.html`);
  for (const shown of [page, await open('replayed.html')]) {
    expect(await textOf(shown, 'h1')).toContain(`${kind} in add`);
    expect(await textOf(shown, 'body')).toContain(remedy);
  }
});
