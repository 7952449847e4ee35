/**
 * A case with rounds goes through chaos, healing and verification several times. The times of its operations, faults and rollout count only
 * the chaos phases, as if those followed each other without a break.
 */
import type { Micros } from './ports.js';
import type { Case } from './run.js';

/** Bounds the length of a run. */
export const ROUNDS_MAX = 100;

export type Timing = Pick<Case, 'rounds' | 'chaosMicros'>;

/** The round, from 1, to which a time of the case belongs. The last round also gets all later times. */
export const roundAt = ({ rounds = 1, chaosMicros }: Timing, micros: Micros): number =>
  Math.min(rounds, Math.floor(micros / chaosMicros) + 1);

/** A time of the case, counted from the start of its round. */
export const withinRound = (run: Timing, micros: Micros): Micros => micros - (roundAt(run, micros) - 1) * run.chaosMicros;

/** The case with other times for its operations, faults and rollout. */
function retimed(run: Case, moved: (micros: Micros) => Micros): Case {
  const { rollout, workload } = run;
  return {
    ...run,
    ...(rollout !== undefined && { rollout: { ...rollout, atMicros: moved(rollout.atMicros) } }),
    workload: { ...workload, operations: workload.operations.map((operation) => ({ ...operation, atMicros: moved(operation.atMicros) })) },
    faults: run.faults.map((fault) => ({ ...fault, params: { ...fault.params, startMicros: moved(fault.params.startMicros) } })),
  };
}

/** The case with longer chaos phases, in which all keeps its round and its time from the start of that. */
export function withLongerChaos(run: Case, addedMicros: Micros): Case {
  const { rounds = 1, limits } = run;
  return {
    ...retimed(run, (micros) => micros + (roundAt(run, micros) - 1) * addedMicros),
    chaosMicros: run.chaosMicros + addedMicros,
    limits: { ...limits, simMicros: limits.simMicros + rounds * addedMicros },
  };
}

/** The case without one of its rounds, and without all that happens in that. */
export function withoutRound(run: Case, round: number): Case {
  const { rounds = 1, rollout, ...others } = run;
  const isKept = (micros: Micros): boolean => roundAt(run, micros) !== round;
  const kept: Case = {
    ...others,
    ...(rounds > 2 && { rounds: rounds - 1 }),
    ...(rollout !== undefined && isKept(rollout.atMicros) && { rollout }),
    workload: { ...run.workload, operations: run.workload.operations.filter(({ atMicros }) => isKept(atMicros)) },
    faults: run.faults.filter(({ params, before }) => before !== undefined || isKept(params.startMicros)),
  };
  return retimed(kept, (micros) => (roundAt(run, micros) > round ? micros - run.chaosMicros : micros));
}
