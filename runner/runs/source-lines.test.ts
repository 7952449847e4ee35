import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { userLine } from './source-lines.js';

test("a project whose path only begins like that of the package is the user's", () => {
  const own = packageRoot();
  const stack = `Error\n    at trace (${own}/src/sim/kernel/kernel.ts:3:1)\n    at pay (${own}-demo/shop.js:7:1)`;
  expect(userLine(stack)).toBe(`../${basename(own)}-demo/shop.js:7`);
});
