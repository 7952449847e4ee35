// @without-recorded-runs
import { expect, onTestFinished, test } from 'vitest';
import { STORE_KINDS } from '../../src/races/stores/index.js';
import type { StoreKind } from '../../src/races/stores/store.js';
import { searchHere } from './fixtures/search.js';
import { toyKind, toyServer } from './fixtures/toy-store/toy-store.js';

test('a new store takes one directory and one registration', async () => {
  const kinds = STORE_KINDS as StoreKind[];
  kinds.push(toyKind);
  onTestFinished(() => void kinds.pop());

  const requests = { add: ['POST', '/add'], set: ['POST', '/set'] } as const;
  const { findings, tried } = await searchHere(
    { app: './fixtures/toy-store/app.js', hosts: { toy: toyServer() }, requests },
    import.meta.filename,
  );
  expect(tried.pairs).toBe(2);
  expect(findings).toMatchObject([
    {
      id: 'lost-update/add',
      how: expect.stringContaining('held before `put total 1`'),
      outcomes: [{ facts: ['toy total: 2'] }, { facts: ['toy total: 1'] }],
      remedy: 'Use a store that can add.',
    },
  ]);
});
