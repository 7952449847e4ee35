import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { originText } from '../../reports/origin.js';
import { originIn } from './current-origin.js';

test('the origin has the commit where there is one, and says whether tracked files differ from it', () => {
  const { version } = manifest;
  const { platform, arch, versions } = process;
  const installed = { version, node: versions.node, platform, arch };
  const cwd = mkdtempSync(join(tmpdir(), 'kelpie-dst-origin-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (...words) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...words], { cwd, encoding: 'utf8' });
  expect(originIn(cwd)).toEqual(installed);

  git('init', '--quiet');
  expect(originIn(cwd)).toEqual(installed);

  writeFileSync(join(cwd, 'app.js'), '1');
  git('add', '.');
  git('commit', '--quiet', '--no-gpg-sign', '--message', 'first');
  const commit = git('rev-parse', 'HEAD').trim();
  writeFileSync(join(cwd, 'report.json'), '{}');
  expect(originIn(cwd)).toEqual({ ...installed, commit });

  writeFileSync(join(cwd, 'app.js'), '2');
  expect(originText(originIn(cwd))).toBe(
    `kelpie-dst ${version}, commit ${commit.slice(0, 12)} with changes, Node ${versions.node}, ${platform} ${arch}`,
  );
});
