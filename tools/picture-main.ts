/** `npm run generate -- picture`: takes the picture of the page of seed 42. Needs Chromium. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../runner/spec-checking/model-checkers/package-root.js';
import { startChromium } from './chromium.js';

const PICTURE = 'docs/pictures/seed-42.png';
const VIEWPORT = { width: 1_300, height: 800 };

const root = packageRoot();

async function takePicture(file: string): Promise<void> {
  const browser = await startChromium();
  try {
    const page = await browser.newPage({ viewport: VIEWPORT, colorScheme: 'light' });
    await page.goto(pathToFileURL(file).href);
    await page.getByRole('button', { name: 'Around the faults' }).click();
    const below = await page.locator('.pass .columns').boundingBox();
    await page.screenshot({ path: join(root, PICTURE), clip: { x: 0, y: 0, width: VIEWPORT.width, height: below?.y ?? VIEWPORT.height } });
  } finally {
    await browser.close();
  }
}

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-readme-'));
try {
  const file = join(folder, 'run.html');
  execFileSync(process.execPath, [join(root, 'dist/runner/cli.js'), 'run', '--seed', '42', '--html', file], { cwd: root });
  await takePicture(file);
} finally {
  rmSync(folder, { recursive: true });
}
