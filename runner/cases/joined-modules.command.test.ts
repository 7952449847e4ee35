import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { built } from '../fixtures/built.js';

it('a joined module is the same by its own path and through its group', async () => {
  const { faults } = await import(built('faults/index.js'));
  const { catalogue } = await import(built('runner/cases/kelpie-catalogue.js'));
  expect(catalogue.faults).toBe(faults);
  const [loss] = Object.values(await import(built('faults/network/loss.js')));
  expect(faults).toContain(loss);
});

it("Kelpie's catalogue has no copy of a class that code asks for", () => {
  const code = readFileSync(new URL(built('runner/cases/kelpie-catalogue.js')), 'utf8');
  const asked = new Set(code.match(/(?<= instanceof )\w+/g));
  const copied = code.match(/(?<=^var )\w+(?= = class\b)/gm);
  expect([[...asked].some((name) => name.startsWith('KelpieError')), copied.includes('KelpieNode')]).toEqual([true, true]);
  expect(copied.filter((name) => asked.has(name))).toEqual([]);
});
