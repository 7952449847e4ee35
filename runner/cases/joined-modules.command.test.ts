import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { bin, built } from '../fixtures/built.js';

it('a joined module is the same by its own path and through its group', async () => {
  const { faults } = await import(built('faults/index.js'));
  const { catalogue } = await import(built('scenarios/kelpie-catalogue.js'));
  expect(catalogue.faults).toBe(faults);
  const [loss] = Object.values(await import(built('faults/network/loss.js')));
  expect(faults).toContain(loss);
});

it("Kelpie's catalogue has no copy of a class that code asks for", () => {
  const code = readFileSync(new URL(built('scenarios/kelpie-catalogue.js')), 'utf8');
  const asked = new Set(code.match(/(?<= instanceof )\w+/g));
  const copied = code.match(/(?<=^var )\w+(?= = class\b)/gm);
  expect([[...asked].some((name) => name.startsWith('KelpieError')), copied.includes('KelpieNode')]).toEqual([true, true]);
  expect(copied.filter((name) => asked.has(name))).toEqual([]);
});

it.each(['index', 'real', 'kelpie', 'kelpie-simulation'])('joining renames no function or class of the entry %s', async (entry) => {
  const exported = Object.values(await import(built(`runner/entries/${entry}.js`))).filter((one) => typeof one === 'function');
  expect(exported.length).toBeGreaterThan(0);
  expect(exported.map(({ name }) => name).filter((name) => /\d$/.test(name))).toEqual([]);
});

const script = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;
const NAMES_MODULES = script(`import { writeSync } from 'node:fs';
  export function load(url, context, next) { writeSync(2, url + '\\n'); return next(url, context); }`);

it('a run that passes loads few files, and its catalogue once', () => {
  const hook = script(`import { register } from 'node:module'; register(${JSON.stringify(NAMES_MODULES)});`);
  const args = ['--import', hook, bin, 'run', '--scenario', 'wal-recovery', '--seed', '1'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  const files = stderr.split('\n').filter((line) => line.startsWith('file:') && !line.includes('/node_modules/'));
  expect(status).toBe(0);
  expect(files.filter((file) => file.includes('kelpie-catalogue'))).toEqual([built('scenarios/kelpie-catalogue.js')]);
  expect(files.length).toBeLessThan(50);
});
