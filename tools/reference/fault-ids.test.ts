import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FAULT_IDS_PATH, faultIdsSource } from './fault-ids.js';

test('the type of fault ids is current; `npm run reference` writes it', () => {
  expect(readFileSync(FAULT_IDS_PATH, 'utf8')).toBe(faultIdsSource());
});
