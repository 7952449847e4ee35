/** What a lane gets, and what it returns. A trial may take several runs: its own, its variants and its serial orders. */
import type { FaultDraw, Run } from '../../../src/core/run.js';
import { describedName } from '../../../src/races/derived-requests.js';
import type { Plan } from '../../../src/races/plan.js';
import type { Played } from '../../../src/races/service/playing.js';
import { requestsAmong } from '../../../src/races/setup-points.js';
import type { Trial } from '../../../src/races/trial.js';

export interface PlannedRun {
  readonly plan: Plan;
  /** Runs with another number have other times and random values. */
  readonly nth: number;
  readonly faults?: readonly FaultDraw[] | undefined;
  readonly isCold?: boolean | undefined;
  /** Whether a later part of the search wants its result too. Serial runs are always kept. */
  readonly isKept?: boolean | undefined;
}

export interface RunResult extends Played {
  /** Undefined for a warm trial, which has always come to its end. */
  readonly run?: Run;
  readonly mistake?: string | undefined;
  readonly buildAdvice?: string;
  readonly mayCrash?: true;
}

export const requestsIn = ({ before, sent }: Trial): readonly string[] => [
  ...requestsAmong(before),
  ...sent.flatMap(({ name }) => [...new Set([name, describedName(name)])]),
];
