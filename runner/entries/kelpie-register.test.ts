import { expect, test } from 'vitest';
import { replaceOrdinaryInputs } from '../../src/kelpie/hosting/ordinary-inputs.js';

test('what a module keeps after the registration is repeated, and Date stays the same object when a node starts', async () => {
  await import('./kelpie-register.js');
  const kept = { Date, now: Date.now };
  const inputScope = replaceOrdinaryInputs();
  expect([inputScope.run({ input: () => 5 }, kept.now), kept.Date === Date, new Date().constructor === kept.Date]).toEqual([5, true, true]);
});
