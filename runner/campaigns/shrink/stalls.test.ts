import { expect, test } from 'vitest';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { Horizon } from '../../runs/horizon.js';
import { Minimiser } from './minimiser.js';
import { Stalls } from './stalls.js';

const BOUND_MICROS = 900_000_000;
const STUCK: CaseVerdict = {
  verdict: 'liveness',
  invariant: null,
  signature: 'liveness',
  traceHash: 'f',
  events: 1,
  effects: '',
  work: 1,
  end: { simMicros: BOUND_MICROS, traceEvents: 1 },
};
const PASSES: CaseVerdict = { ...STUCK, verdict: 'pass', signature: 'pass' };

/** @param secondsOf how long these operations take to converge */
async function shrunk(secondsOf: (ids: readonly number[]) => number) {
  let longRuns = 0;
  const judge = async ({ ids }, soonAfter?): Promise<CaseVerdict> => {
    const micros = 1_000_000 * secondsOf(ids);
    if (micros > (soonAfter?.patienceMicros ?? Infinity)) return { ...PASSES, isCut: true, isStalled: true };
    if (micros > 60_000_000) longRuns++;
    return micros > BOUND_MICROS ? STUCK : PASSES;
  };
  const minimiser = new Minimiser({ ids: Array.from({ length: 64 }, (_, id) => id) }, STUCK, judge, 1, { runs: 1_000 });
  const pass = () =>
    minimiser.thinOut(
      ({ ids }) => ids,
      (_, ids) => ({ ids }),
    );
  await new Stalls(minimiser, judge).simplify(pass);
  return { ids: minimiser.best.ids, longRuns };
}

test('only the result of a pass runs to the bound', async () => {
  expect(await shrunk((ids) => (ids.includes(5) && ids.includes(40) ? Infinity : 1))).toEqual({ ids: [5, 40], longRuns: 1 });
});

test('a case that converges only after minutes is no result', async () => {
  const { ids } = await shrunk((left) => 600 * [5, 40].filter((id) => left.includes(id)).length);
  expect(ids).toEqual([5, 40]);
});

test('patience counts from the start of healing or of reading back', () => {
  const horizon = new Horizon({ simMicros: BOUND_MICROS, traceEvents: 1, patienceMicros: 10 });
  const events = [[0, 'chaos'], [100, 'heal'], [105, 'verify'], [115], [116]] as const;
  const ends = events.map(([at, phase], index) => horizon.endsAt({ at, index, body: phase ? { type: 'phase', phase } : { type: 'tick' } }));
  expect([ends, horizon.isStalled]).toEqual([[false, false, false, false, true], true]);
});
