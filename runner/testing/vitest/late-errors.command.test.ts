/** Soft assertions in callbacks that a test has not awaited. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'late.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { expect } from 'vitest';
    const after = (ms) => setTimeout(() => expect.soft(1).toBe(2), ms);
    simTest('after 4 s', { seeds: 2 }, () => void after(4500));
    simTest('unreferenced', { seeds: 2 }, () => void after(20).unref());
    simTest.fails('at once', { seeds: 2 }, () => void after(20));
    simTest.fails('later', { seeds: 2 }, () => void after(500));`,
});
afterAll(() => project.remove());

test('they fail a test when other errors would', () => {
  const { code, output } = project.shell('vitest run --reporter=verbose');
  expect(code, output).toBe(0);
  expect(output).toMatch(/after 4 s: caveat.*expected 1 to be 2/);
  expect(output).toMatch(/unreferenced: caveat.*expected 1 to be 2/);
});
