/** What a simulation states about itself while it runs: assertions, invariants, liveness and coverage goals, as events of the trace. */
import type { Environment } from '../core/environment.js';
import { type Invariant, violationAt } from '../core/invariant.js';
import type { CoverageGoal } from '../core/scenario.js';
import type { FailurePlace, Violation } from '../core/run.js';
import type { TraceEvent } from '../core/trace.js';
import type { CheckEvent } from './simulation-events.js';

export type Evidence = Partial<
  Pick<
    Violation,
    | 'history'
    | 'wrongValues'
    | 'statement'
    | 'expected'
    | 'seen'
    | 'seenInIds'
    | 'seenInTitle'
    | 'finding'
    | 'place'
    | 'isTimeout'
    | 'assertion'
  >
>;

/** Evidence of failed checks. It is no part of their events, because it would change the hash of the trace. */
const evidenceOf = new WeakMap<object, Evidence>();
export const keepEvidence = (event: CheckEvent, evidence: Evidence): void => void evidenceOf.set(event, evidence);

const stacks = new WeakMap<FailurePlace, string>();

/** Where the user's code has made this error. @param message of the failure, if it has one */
export function placeEvidence(environment: Environment | undefined, error: Error, message?: unknown, isGenerated = false): Evidence {
  const place = environment?.placeOf?.(error, typeof message === 'string' ? message : undefined, isGenerated);
  const assertion = environment?.assertionOf?.(error);
  if (place !== undefined) stacks.set(place, error.stack ?? '');
  return { ...(place && { place }), ...(assertion && { assertion }) };
}

/** The stack of a check that has failed in this thread, from which a test runner prints its code frame. */
export const stackAt = (place: FailurePlace): string | undefined => stacks.get(place);

/** Turns a failed check into the violation of an invariant with the check's own name. */
export const statedChecks: Invariant<CheckEvent> = {
  id: 'stated-checks',
  statement: 'Everything that the simulation asserts holds.',
  kind: 'always',
  whenUnknown:
    'a history could not be judged, because the search reached its bound; record fewer concurrent operations for each key, and read each key at the end',
  eventTypes: ['check.failed', 'history.undecided'],
  allowsNoEvents: true,
  start() {
    let isUndecided = false;
    return {
      observe(event: TraceEvent<CheckEvent>) {
        const { body } = event;
        isUndecided ||= body.type === 'history.undecided';
        if (body.type !== 'check.failed') return undefined;
        return {
          ...violationAt(event, body.expected, body.seen),
          invariant: body.check,
          statement: body.expected,
          ...evidenceOf.get(body),
        };
      },
      finish: () => (isUndecided ? 'unknown' : undefined),
    };
  },
};

/** A coverage goal that `sim.sometimes` reports. */
export const statedGoal = (name: string): CoverageGoal =>
  Object.assign(
    ({ body }: TraceEvent): boolean =>
      body.type === 'goal' && 'goal' in body && body.goal === name && 'reached' in body && body.reached === true,
    {
      eventTypes: ['goal'],
    },
  );
