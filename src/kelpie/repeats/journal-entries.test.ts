import { expect, test } from 'vitest';
import { shortened } from './journal-entries.js';

test.each(['result', 'cause'])('a shortened entry keeps a short %s, and drops a long one', (field) => {
  expect(shortened({ [field]: 'x'.repeat(1_000) })[field]).toHaveLength(1_000);
  expect(shortened({ [field]: 'x'.repeat(1_001) })[field]).toBeUndefined();
});
