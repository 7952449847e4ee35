/**
 * Leaving a fault out also changes the schedule, so a run may need a fault only for its timing. Other schedules, from the fault's first effect on,
 * tell the two apart.
 */
import type { Run } from '../../../src/core/run.js';
import { checkOf, failsAlike, verdictOf } from '../../runs/case-verdict.js';
import type { Budgeted } from '../../runs/reruns.js';

/** With these, a fault that only shifts the timing is confirmed less than once in ten, however likely the failure is. */
const SCHEDULES_WITH = 5;
const FAILURES_MIN = 2;
const SCHEDULES_WITHOUT = 4;

interface Schedules {
  /** Other schedules fail with these, and none without them. */
  readonly confirmed: readonly string[];
  /** Another schedule fails without these. */
  readonly incidental: readonly string[];
}

/** @param needed what `Variation.disabled` takes. What the budget leaves untried is in neither list. */
export async function inOtherSchedules(run: Run, needed: readonly string[], runs: Budgeted): Promise<Schedules> {
  const failure = verdictOf(run);
  const onlyCheck = checkOf(failure);
  const confirmed: string[] = [];
  const incidental: string[] = [];
  const firedAt = needed.length === 0 ? undefined : await runs.firedAt({ onlyCheck });
  for (const part of firedAt === undefined ? [] : needed) {
    const fails = async (disabled: readonly string[], nth: number): Promise<boolean | undefined> => {
      const verdict = await runs.verdict({ disabled, onlyCheck, redraw: { afterMicros: firedAt?.[part] ?? 0, nth } }, 1);
      return verdict?.work === undefined ? undefined : failsAlike(failure, verdict);
    };
    const failsWithout = await everFails((nth) => fails([part], nth));
    if (failsWithout === true) incidental.push(part);
    else if (failsWithout === false && (await recurs((nth) => fails([], nth)))) confirmed.push(part);
  }
  return { confirmed, incidental };
}

/** Undefined if the budget does not cover the run. */
type Fails = (schedule: number) => Promise<boolean | undefined>;

async function recurs(fails: Fails): Promise<boolean> {
  let missing = FAILURES_MIN;
  for (let nth = 0; missing > 0 && nth + missing <= SCHEDULES_WITH; nth++) if ((await fails(nth)) === true) missing--;
  return missing === 0;
}

async function everFails(fails: Fails): Promise<boolean | undefined> {
  for (let nth = 0; nth < SCHEDULES_WITHOUT; nth++) {
    const result = await fails(nth);
    if (result !== false) return result;
  }
  return false;
}
