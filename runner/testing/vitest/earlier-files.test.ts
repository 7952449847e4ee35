import { expect, test } from 'vitest';
import type { TraceEvent } from '../../../src/core/trace.js';
import { EarlierFiles } from './earlier-files.js';

const missing = (path: string, node = 'test') => ({ node, body: { type: 'disk', operation: 'open', path, outcome: 'ENOENT' } });
const listing = (path: string) => ({ node: '', body: { type: 'phase' }, observed: { steps: [{ node: 'test', operation: 'list', path }] } });

test.each([
  ['misses the file', missing('app/a.txt'), [], true],
  ['lists its directory', listing('app'), [], true],
  ['misses another file', missing('app/optional.json'), [], false],
  ['misses it on another host', missing('app/a.txt', 'server'), [], false],
  ['writes the file itself', missing('app/a.txt'), ['/app/a.txt'], false],
])('advice about the file of an earlier test, for a run that %s', (_, event, own, isAdvised) => {
  const earlier = new EarlierFiles();
  earlier.add({ name: 'saves' }, ['/app/a.txt']);
  const advice = earlier.adviceFor([event as unknown as TraceEvent], new Set(own));
  expect(advice).toEqual(isAdvised ? expect.stringContaining("/app/a.txt, which the test 'saves' wrote") : undefined);
});
