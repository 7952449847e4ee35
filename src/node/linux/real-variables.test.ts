import { expect, onTestFinished, test, vi } from 'vitest';
import { printed } from '../loader/fixtures/projects.js';

test('FORCE_COLOR of the real process colors nothing in a run', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('FORCE_COLOR', '1');
  const main = `try { require('assert').deepStrictEqual([1], [2]); } catch ({ message }) { console.log(message.includes('\\x1b')); }`;
  expect(await printed({ 'main.js': main })).toEqual(['false']);
  expect(process.env['FORCE_COLOR']).toBe('1');
});

test('a locale without data falls back to that of the program', async () => {
  const main = `console.log(1.5.toLocaleString('zz'), 1.5.toLocaleString(['zz', 'en']), new Intl.DisplayNames([], { type: 'region' }).of('FR'));`;
  expect(await printed({ 'main.js': main }, { env: { LANG: 'de_DE' } })).toEqual(['1,5 1.5 Frankreich']);
});
