/** The page of a failure of a Node program on PostgreSQL, in a real browser. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { SCHEMA } from '../../src/servers/postgres/fixtures/clients.js';
import { bin } from '../fixtures/built.js';
import { SHORT_LIVED } from '../fixtures/short-lived.js';
import { hasChromium, startChromium } from '../fixtures/chromium.js';
import { programs } from '../fixtures/recorded.js';

const FILES = {
  'app.js': `const pool = new (require('pg').Pool)({ host: 'db', user: 'postgres' });
    require('http').createServer(async (request, response) => {
      const client = await pool.connect();
      await client.query('begin');
      const { rows } = await client.query('select v from t where k = 1');
      await new Promise((resolve) => setTimeout(resolve, 100));
      await client.query('update t set v = $1 where k = 1', [rows[0].v + 1]);
      await new Promise((resolve) => setTimeout(resolve, 100));
      await client.query('commit');
      client.release();
      response.end('{}');
    }).listen(80);`,
  'app.sim.ts': `import { postgres, simulation } from 'kelpie-dst';
    export default simulation('adds', { latencyMs: 1 }, async (sim) => {
      const db = sim.host('db', postgres({ schema: ${JSON.stringify(SCHEMA)} }));
      await db.ready;
      await sim.host('app', './app.js').listening();
      const add = () => fetch('http://app/add?token=s3cret', { method: 'POST', headers: { cookie: 'id=s3cret' } });
      await Promise.all(['ann', 'ben'].map((name) => sim.host(name, add).finished));
      sim.assert(db.query('select v from t where k = 1')[0].v === 12, 'an update is lost');
    });`,
};

test.skipIf(!hasChromium)('has lanes, arrows, bars, the passing run beside the failing one, and the command for a debugger', async () => {
  const cwd = programs(FILES)('.');
  const ran = spawnSync(
    process.execPath,
    [...SHORT_LIVED, bin, 'run', '--scenario', './app.sim.ts', '--seed', '1', '--html', 'page.html'],
    { cwd },
  );
  expect(ran.status, String(ran.stderr)).toBe(1);
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const errors: unknown[] = [];
  page.on('pageerror', (error) => errors.push(error));
  await page.goto(pathToFileURL(join(cwd, 'page.html')).href);
  await page.locator('.row').first().waitFor();

  const lanes = await page.locator('.lanes bdi').allInnerTexts();
  expect([lanes.slice(0, 3).sort(), lanes.slice(3)]).toEqual([
    ['ann', 'ben', 'test'],
    ['app', 'db'],
  ]);
  expect(await page.locator('.diagram .head').count()).toBeGreaterThan(8);
  expect([await page.locator('rect.transaction').count(), await page.locator('rect.lock-wait').count()]).toEqual([2, 1]);

  const request = page.locator('.row', { hasText: 'handles POST /add?token=***' }).first();
  await request.click();
  expect(await page.locator('.debug code').innerText()).toMatch(
    new RegExp(`--seed 1 --debug --at ${await request.getAttribute('data-index')}$`),
  );
  expect(await page.locator('.details').innerText()).toContain('"cookie":"***"');
  expect(await page.locator('body').innerText()).not.toContain('s3cret');

  await page.getByRole('button', { name: 'Beside a passing run' }).click();
  expect(await page.getByLabel('Failing run').innerText()).toContain('select v from t');
  expect(await page.getByLabel('Passing run').innerText()).toMatch(/It passes if POST \/add.* reaches app/);
  expect(errors).toEqual([]);
});
