import { expect, test } from 'vitest';
import { catalogue } from '../../scenarios/deployed/built-in-catalogue.js';
import { draw } from '../cases/draw.js';
import { simulateCase } from './simulate-case.js';

test('a known bug whose edit no longer fits is refused by name, and is no failure of the run', async () => {
  const bug = { id: 'stale', summary: 'It is out of date', edits: [{ file: 'wal/wal.ts', original: 'no such text', replacement: '' }] };
  const run = { ...draw(1, catalogue.scenarios[0], catalogue), bug: bug.id };
  expect(await simulateCase(run, { ...catalogue, bugs: [bug] }, {})).toMatch(
    /^the known bug 'stale' cannot be built: an edit no longer fits/,
  );
});
