import { expect, test } from 'vitest';
import { printed } from './loader/fixtures/projects.js';

const DECLARED = { 'package.json': '{ "dependencies": { "@shop/cart": "1" } }' };

test.each([{ 'main.mjs': "import '@shop/cart/items';" }, { 'main.cjs': "require('@shop/cart');" }])(
  'a declared package that is not installed gives no verdict: %j',
  (main) => expect(printed({ ...main, ...DECLARED })).rejects.toThrow("'@shop/cart', which is declared but not installed"),
);

test('a program may do without it', async () => {
  const main = "try { require('@shop/cart'); } catch (error) { console.log(error.code); }";
  expect(await printed({ 'main.cjs': main, ...DECLARED })).toEqual(['MODULE_NOT_FOUND']);
});

test('or without a worker that needs it', async () => {
  const main = "new (require('node:worker_threads').Worker)(__dirname + '/cart.cjs').on('error', () => console.log('no cart'));";
  expect(await printed({ 'main.cjs': main, 'cart.cjs': "require('@shop/cart');", ...DECLARED })).toEqual(['no cart']);
});
