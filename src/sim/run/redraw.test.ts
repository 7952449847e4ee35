import { describe, expect, test } from 'vitest';
import { find } from '../../../runner/cases/catalogue.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { draw } from '../../../runner/cases/draw.js';
import { simulateCase } from '../../../runner/runs/simulate-case.js';
import type { Case } from '../../core/run.js';
import { encodeEvent, type TraceEvent } from '../../core/trace.js';
import { simulate } from '../simulate.js';
import type { Redraw } from '../simulate-options.js';

const scenario = find('scenario', catalogue.scenarios, 'wal-recovery');

async function traceOf(run: Case, redraw?: Redraw): Promise<readonly TraceEvent[]> {
  const options = { scenario, faults: catalogue.faults, record: true, ...(redraw === undefined ? {} : { redraw }) };
  return (await simulate(run, options)).trace;
}

describe('a run that is drawn anew after a moment', () => {
  test.each([1, 2, 3, 4])('is the same up to that moment, and another one later (seed %i)', { tags: 'slow' }, async (seed) => {
    const run = draw(seed, scenario, catalogue);
    const whole = await traceOf(run);
    const afterMicros = whole[Math.floor(whole.length / 3)]?.at ?? 0;
    const before = (trace: readonly TraceEvent[]): readonly string[] => trace.filter(({ at }) => at <= afterMicros).map(encodeEvent);
    const continuations = [await traceOf(run, { afterMicros, nth: 0 }), await traceOf(run, { afterMicros, nth: 1 })];
    for (const trace of continuations) expect(before(trace)).toEqual(before(whole));
    const [first = [], second = []] = continuations.map((trace) => trace.map(encodeEvent));
    expect(first).not.toEqual(whole.map(encodeEvent));
    expect(first).not.toEqual(second);
  });

  test('is repeatable', async () => {
    const run = draw(1, scenario, catalogue);
    const redraw = { afterMicros: 1_000_000, nth: 7 };
    expect(await traceOf(run, redraw)).toEqual(await traceOf(run, redraw));
  });

  test('shows that a kill decides whether an entry is lost that was never synced', { tags: 'slow' }, async () => {
    const run = draw(5, scenario, { faults: catalogue.faults, bug: 'wal-no-fsync' });
    const losses = async (afterMicros: number): Promise<number> => {
      let lost = 0;
      for (let nth = 0; nth < 12; nth++) {
        const simulated = await simulateCase(run, catalogue, { redraw: { afterMicros, nth } });
        if (typeof simulated !== 'string' && simulated.run.violations[0]?.invariant === 'durability') lost++;
      }
      return lost;
    };
    const killedAt = 2_979_500;
    expect(await losses(killedAt)).toBe(12);
    expect(await losses(killedAt - 1_000)).toBeLessThan(9);
  });
});
