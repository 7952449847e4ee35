/** Spends a storm's budget of reruns on its failures, first on those that no known group explains. */
import { withoutReferences } from '../../../../src/core/secrets/references.js';
import type { CasePool } from '../../../runs/case-pool.js';
import { failsAlike, verdictOf } from '../../../runs/case-verdict.js';
import { caseAt } from '../plan.js';
import type { Failure } from '../seed-result.js';
import { acceptsSomeOf } from './acceptance.js';
import { type Examination, type Examined, groupIdOf, type Needs } from './causes.js';
import { groupedBy } from '../../../../src/core/grouped-by.js';
import { type Failures, type Grouping, isRepeatable, smaller } from './failures.js';
import { effectsOf, needsOf } from './needs.js';

export const RERUNS_DEFAULT = 200;
/** A storm passes only if all failures that may be accepted are examined, so each of them adds to the default. */
export const RERUNS_PER_ACCEPTABLE = 20;
/** Enough to take every effect away once, and then some. */
const RERUNS_PER_FAILURE_MAX = 40;
/** Failures that are examined at once. It is fixed, so that the result does not depend on the number of workers. */
const ROUND_MAX = 8;

export interface ExamineOptions extends Grouping {
  readonly pool: Pick<CasePool, 'runHere' | 'rerunner'>;
  /** In place of the default budget. */
  readonly rerunsMax: number | undefined;
  /** A rerun has failed with this error, so the examination ends with what it has. */
  readonly onError: (error: unknown) => void;
}

/** Failures of one kind whose faults had the same effects. */
interface Alike {
  readonly effects: ReadonlySet<string>;
  /** Not examined yet, the smallest last. */
  readonly waiting: Failure[];
  /** The groups of the kind so far. */
  readonly known: Map<string, Needs>;
  readonly isAccepted: (needs: Needs) => boolean;
  readonly mayBeAccepted: boolean;
  taken: number;
}

export async function examine(failures: Failures, options: ExamineOptions): Promise<Examination> {
  const queues = queuesOf(failures, options);
  const acceptable = queues.reduce((sum, { mayBeAccepted, waiting }) => sum + (mayBeAccepted ? waiting.length : 0), 0);
  const rerunsMax = options.rerunsMax ?? RERUNS_DEFAULT + RERUNS_PER_ACCEPTABLE * acceptable;
  const examined: Examined[] = [];
  const errors: unknown[] = [];
  for (let left = rerunsMax; left > 1 && errors.length === 0; ) {
    const allowance = Math.min(left, RERUNS_PER_FAILURE_MAX);
    const round = takeRound(queues, Math.min(ROUND_MAX, Math.floor(left / allowance)));
    if (round.length === 0) break;
    const results = await Promise.allSettled(round.map(({ failure, queue }) => examineOne(failure, queue, allowance, options)));
    for (const result of results) {
      if (result.status === 'rejected') errors.push(result.reason);
      else {
        examined.push(result.value);
        // A rerun that hangs takes as long as many others.
        left -= result.value.causes.length === 0 ? allowance : result.value.reruns;
      }
    }
  }
  if (errors.length > 0) options.onError(errors[0]);
  return { failures: examined, rerunsMax };
}

function queuesOf(failures: Failures, grouping: Grouping): readonly Alike[] {
  const reasons = grouping.acceptance?.reasons ?? new Map<string, string>();
  const effectsIn = ({ fired, absences = [] }: Failure): Set<string> =>
    new Set([...absences, ...fired.flatMap((id) => effectsOf(id, grouping.catalogue.faults))]);
  return failures.kinds(grouping).flatMap((kind) => {
    const isAccepted = (needs: Needs): boolean => reasons.has(groupIdOf(kind.id, needs));
    const known = new Map<string, Needs>();
    const unexamined: Failure[] = [];
    for (const failure of kind.failures) {
      const needs = failures.needsOf(failure, isAccepted);
      if (needs !== undefined) known.set(needs.join(), needs);
      else if (isRepeatable(failure)) unexamined.push(failure);
    }
    return [...groupedBy(unexamined, (failure) => [...effectsIn(failure)].sort().join()).values()].map((own) => ({
      effects: effectsIn(own[0]),
      waiting: own.toReversed(),
      known,
      isAccepted,
      mayBeAccepted: acceptsSomeOf(reasons, kind.id),
      taken: 0,
    }));
  });
}

/** A known group may explain a failure that had all the effects which the group needs. */
const mayBeExplained = ({ known, effects }: Alike): boolean =>
  [...known.values()].some((needs) => needs.every((effect) => effects.has(effect)));

function takeRound(queues: readonly Alike[], size: number): readonly { readonly failure: Failure; readonly queue: Alike }[] {
  const round: { readonly failure: Failure; readonly queue: Alike }[] = [];
  while (round.length < size) {
    const heads = queues.flatMap((queue) => {
      const failure = queue.waiting.at(-1);
      const ofKind = queue.known.size + round.filter((one) => one.queue.known === queue.known).length;
      return failure === undefined ? [] : [{ failure, queue, ofKind, explained: Number(mayBeExplained(queue)) }];
    });
    const [next] = heads.sort(
      (a, b) => a.explained - b.explained || a.queue.taken - b.queue.taken || a.ofKind - b.ofKind || smaller(a.failure, b.failure),
    );
    if (next === undefined) break;
    next.queue.waiting.pop();
    next.queue.taken++;
    round.push(next);
  }
  return round;
}

async function examineOne(failure: Failure, queue: Alike, allowance: number, { plan, catalogue, pool }: ExamineOptions): Promise<Examined> {
  const { position, verdict, invariant, signature } = failure;
  // The first rerun shows that the failure repeats, and which faults the run has placed at steps.
  const { run } = await pool.runHere(
    failure.case === undefined ? caseAt(plan, position, catalogue) : withoutReferences(failure.case, 'a case of the storm'),
  );
  if (!failsAlike({ verdict, invariant, signature: signature ?? verdict }, verdictOf(run)))
    return { position, causes: [], isComplete: false, reruns: 1 };
  const found = await needsOf(run, {
    faults: catalogue.faults,
    rerun: pool.rerunner(run.case),
    rerunsMax: allowance - 1,
    isAccepted: queue.isAccepted,
  });
  for (const needs of found.causes) queue.known.set(needs.join(), needs);
  return { position, ...found, reruns: found.reruns + 1 };
}
