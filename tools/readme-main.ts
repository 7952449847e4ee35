/** `npm run generate -- readme`: writes the output of seed 42 into the README, and takes the picture of its page. Needs Chromium. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../runner/spec-checking/model-checkers/package-root.js';
import { startChromium } from './chromium.js';

const COMMAND = '$ npx kelpie-dst run --seed 42\n';
const PICTURE = 'docs/pictures/seed-42.png';
const VIEWPORT = { width: 1_300, height: 800 };

const root = packageRoot();

function writeOutput(output: string): void {
  const path = join(root, 'README.md');
  const readme = readFileSync(path, 'utf8');
  if (!readme.includes(COMMAND)) throw new Error(`README.md has no console block with: ${COMMAND}`);
  const begin = readme.indexOf(COMMAND) + COMMAND.length;
  // The wall time differs between machines, and the commit changes with the README.
  const shown = output
    .slice(0, output.indexOf('\nRun it again'))
    .replace(/\d+ ms of wall time/, '... ms of wall time')
    .replace(/\(kelpie-dst .*\)/, '(kelpie-dst ...)');
  writeFileSync(path, `${readme.slice(0, begin)}${shown}${readme.slice(readme.indexOf('```', begin))}`);
}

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
  writeOutput(
    execFileSync(process.execPath, [join(root, 'dist/runner/cli.js'), 'run', '--seed', '42', '--html', file], {
      cwd: root,
      encoding: 'utf8',
    }),
  );
  await takePicture(file);
} finally {
  rmSync(folder, { recursive: true });
}
