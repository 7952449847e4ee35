// @module-tag slow
import { simTest } from 'kelpie-dst/vitest';
import { expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import raft from './raft.sim.js';
import raftWithSpec from './raft-spec.sim.js';

simTest(raft, { seeds: 50 });
simTest(raftWithSpec, { seeds: 10 });

test('200 seeds find the bug', { tags: 'full' }, () => {
  expect(stormWithBug('raft')).toContain('a committed entry never changes');
});
