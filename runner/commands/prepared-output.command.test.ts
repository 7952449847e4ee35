import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bin } from '../fixtures/built.js';

const built = (name: string) => join(dirname(bin), 'commands', name);
const output = (program: string, args: string[], cwd = process.cwd()) =>
  execFileSync(process.execPath, [program, ...args], { encoding: 'utf8', cwd, stdio: 'pipe' });

test('each prepared output is what its command prints', () => {
  const pairs = JSON.parse(readFileSync(built('prepared-output.json'), 'utf8')) as [string[], string][];
  expect(pairs).toHaveLength(11);
  for (const [args] of pairs) expect(output(bin, args), args.join(' ')).toBe(output(built('command-line.js'), args));
});

test('in a project with a config, list reads it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-list-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'kelpie-dst.config.mjs'), "throw new Error('the config was read');");
  expect(() => output(bin, ['list', 'scenarios'], folder)).toThrow('the config was read');
});
