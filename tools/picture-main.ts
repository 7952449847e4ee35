/** `npm run generate -- picture`: takes the pictures of pages that the README and the manual show. Needs Chromium. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { packageRoot } from '../runner/tla/model-checkers/package-root.js';
import { startChromium } from './chromium.js';

const VIEWPORT = { width: 1_280, height: 800 };

/** By the name of the picture, the arguments of `run`. Examples have their bug with BUG=1. */
const RUNS = {
  'seed-42': '--seed 42',
  'failure-page': '--scenario single-activation-race --seed 1 --bug racy-claim',
  'story-page': '--scenario ./examples/orders/orders.sim.ts --seed 27 --fault crash/kill',
};

const root = packageRoot();

/** Of a pass, only the summary and the chart. */
async function takePicture(page: Page, path: string, isPass: boolean): Promise<void> {
  await page.locator('.row').first().waitFor();
  if (isPass) await page.getByRole('button', { name: 'Around the faults' }).click();
  else await page.locator('.row.strike .what, .row.witness .what').first().click();
  const below = isPass ? await page.locator('.pass .columns').boundingBox() : undefined;
  await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: VIEWPORT.width, height: below?.y ?? VIEWPORT.height } });
}

const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-pictures-'));
const browser = await startChromium();
try {
  for (const [name, args] of Object.entries(RUNS)) {
    const file = join(directory, `${name}.html`);
    const command = [join(root, 'dist/runner/cli.js'), 'run', ...args.split(' '), '--html', file];
    // A page names the variables of this machine that its programs have read.
    const { status, stderr } = spawnSync(process.execPath, command, { cwd: root, env: { BUG: '1', HOME: homedir() }, encoding: 'utf8' });
    const isPass = name === 'seed-42';
    if (status !== (isPass ? 0 : 1))
      throw new Error(`'run ${args}' has ended with ${status}; choose another run for ${name}.png\n${stderr}`);
    const page = await browser.newPage({ viewport: VIEWPORT, colorScheme: 'light' });
    await page.goto(pathToFileURL(file).href);
    await takePicture(page, join(root, 'docs', 'pictures', `${name}.png`), isPass);
  }
} finally {
  await browser.close();
  rmSync(directory, { recursive: true });
}
