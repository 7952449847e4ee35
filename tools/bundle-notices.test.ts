import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bundleWithNotices } from './bundle-notices.js';

test('a package below a linked directory is bundled with its licence', async () => {
  const root = mkdtempSync(join(tmpdir(), 'kelpie-dst-bundle-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const real = join(root, 'far', 'away');
  const own = join(real, 'node_modules', 'tiny');
  mkdirSync(own, { recursive: true });
  writeFileSync(join(own, 'package.json'), '{ "name": "tiny", "version": "1.0.0", "license": "MIT" }');
  writeFileSync(join(own, 'LICENSE'), 'Copyright of tiny');
  writeFileSync(join(own, 'index.js'), 'console.log(1);');
  symlinkSync(real, join(root, 'link'));
  const outfile = join(root, 'out.js');
  await bundleWithNotices({ entryPoints: ['tiny'], absWorkingDir: join(root, 'link'), outfile, bundle: true });
  expect(readFileSync(outfile, 'utf8')).toMatch(/tiny 1\.0\.0, MIT licence\nCopyright of tiny[^]*console\.log\(1\)/);
});
