/** Soft assertions in callbacks that a test has not awaited. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'late.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { expect } from 'vitest';
    const after = (ms) => setTimeout(() => expect.soft(1).toBe(2), ms);
    const [old, current] = ['0.8', '0.10'].map((defaults) => ({ defaults, seeds: 2 }));
    simTest('later than 0.8.0 looked', old, () => void after(500));
    simTest('unreferenced', current, () => void after(20).unref());
    simTest.fails('at once', old, () => void after(20));
    simTest.fails('later', current, () => void after(500));`,
});
afterAll(() => project.remove());

test('they fail a test when other errors would', () => {
  const { code, output } = project.shell('vitest run --reporter=verbose');
  expect(code, output).toBe(0);
  expect(output).toMatch(/later than 0\.8\.0 looked: caveat.*expected 1 to be 2.*'0\.10'/);
  expect(output).toMatch(/unreferenced: caveat.*expected 1 to be 2/);
});
