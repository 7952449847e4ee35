/** The TypeScript invariants of a spec and TLC must reject the same corrupted traces. */
// @module-tag slow
import { expect, test } from 'vitest';
import { tlcPlace } from '../runner/fixtures/installed-tlc.js';
import { judgeCorruptions } from './fixtures/corruptions.js';
import { mappings } from './index.js';

const SCENARIOS: Record<string, readonly string[]> = {
  KelpieWAL: ['wal-recovery', 'agent-calls', 'agent-loop'],
  KelpieActorState: ['kv-state-atomicity', 'failing-commits', 'actor-lifecycle'],
  KelpieSingleActivation: ['failing-nodes', 'stuck-commits', 'migration'],
};
const [SEED = 1, COUNT = 120] = process.env['CORRUPTIONS']?.split(',').map(Number) ?? [];

/** The spec lets new work end a pending entry without a replay. The invariant rejects such a trace for its delay, and specs have no clock. */
const isOnlyLate = ({ what, invariant }) => what === 'wal.replay: drop' && invariant === 'recovery-completeness';

const tally = (judged) =>
  Object.entries(Object.groupBy(judged, ({ what, invariant = '' }) => `${what} ${invariant}`))
    .map(([what, all]) => `${all.length} ${what}`)
    .sort()
    .join('\n');

test.skipIf(tlcPlace === undefined).for(mappings.filter(({ withValues }) => withValues))(
  'TLC rejects what the invariants of $module reject',
  async (mapping) => {
    const judged = await judgeCorruptions(mapping, SCENARIOS[mapping.module], SEED, COUNT);
    const byInvariants = judged.filter((one) => one.invariant !== undefined && !isOnlyLate(one));
    const missed = byInvariants.filter(({ isRejectedByTlc }) => !isRejectedByTlc);
    const byTlc = judged.filter(({ isRejectedByTlc }) => isRejectedByTlc);
    const onlyByTlc = byTlc.filter(({ invariant, isRejectedByGraph }) => invariant === undefined && !isRejectedByGraph);
    if (process.env['CORRUPTIONS'] !== undefined) {
      const figures = `${judged.length} corruptions, ${byInvariants.length} rejected by invariants, ${missed.length} of them not by TLC`;
      console.log(
        `${mapping.module}: ${figures}\n${tally(missed)}\n${byTlc.length} rejected by TLC, ${onlyByTlc.length} of them neither by invariants nor by the graph\n${tally(onlyByTlc)}`,
      );
    }
    expect(byInvariants.length).toBeGreaterThan(10);
    expect(missed.length / byInvariants.length, tally(missed)).toBeLessThanOrEqual(0.05);
  },
);
