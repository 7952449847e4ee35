/** Spends a storm's budget of reruns on its failures, first on those that no known group explains. */
import { wentPast } from '../../../../src/core/failure-identity.js';
import type { Run } from '../../../../src/core/run.js';
import type { CasePool } from '../../../runs/case-pool.js';
import { failsAlike, verdictOf } from '../../../runs/case-verdict.js';
import { caseOfFailure, type Failure, FAILURE_SCHEMA, resultOf } from '../seed-result.js';
import { acceptingId, mayBeAccepted } from './acceptance.js';
import type { Examination, Examined, Needs } from './causes.js';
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
  taken: number;
}

/** Also adds what it finds to `failures`. */
export async function examine(failures: Failures, options: ExamineOptions): Promise<Examination> {
  const examined: Examined[] = [];
  const errors: unknown[] = [];
  let rerunsMax = options.rerunsMax ?? RERUNS_DEFAULT;
  let spent = 0;
  const settle = async (round: readonly Promise<Examined>[], costOf: (result: Examined) => number): Promise<void> => {
    for (const result of await Promise.allSettled(round)) {
      if (result.status === 'rejected') errors.push(result.reason);
      else {
        examined.push(result.value);
        failures.addExamination({ failures: [result.value], rerunsMax });
        spent += costOf(result.value);
      }
    }
  };
  const left = (): number => (errors.length === 0 ? rerunsMax - spent : 0);

  for (let depth = 0; ; depth++) {
    const kinds = failures.kinds(options).map((kind) => kind.failures.filter(({ past = [] }) => past.length === depth));
    if (kinds.flat().length === 0) break;
    const acceptable = kinds.flat().filter((one) => mayBeAccepted(one, options.acceptance) && failures.examined(one)?.sequel === undefined);
    if (options.rerunsMax === undefined) rerunsMax += RERUNS_PER_ACCEPTABLE * acceptable.length;
    const queues = queuesOf(kinds, failures, options);
    while (left() > 1) {
      const allowance = Math.min(left(), RERUNS_PER_FAILURE_MAX);
      const round = takeRound(queues, Math.min(ROUND_MAX, Math.floor(left() / allowance)));
      if (round.length === 0) break;
      const examining = round.map(({ failure, queue }) => examineOne(failure, queue, allowance, options));
      // A rerun that hangs takes as long as many others.
      await settle(examining, ({ causes, reruns }) => (causes.length === 0 ? allowance : reruns));
    }
    const accepted = acceptable.filter((one) => mayGoOn(one) && failures.acceptingId(one, options.acceptance) !== undefined);
    while (left() > 0 && accepted.length > 0) {
      const round = accepted.splice(0, Math.min(ROUND_MAX, left())).map((one) => goPast(one, failures.examined(one), options));
      await settle(round, () => 1);
    }
  }
  if (errors.length > 0) options.onError(errors[0]);
  return { failures: examined, rerunsMax };
}

function queuesOf(kinds: readonly (readonly Failure[])[], failures: Failures, grouping: Grouping): readonly Alike[] {
  const effectsIn = ({ fired, absences = [] }: Failure): Set<string> =>
    new Set([...absences, ...fired.flatMap((id) => effectsOf(id, grouping.catalogue.faults))]);
  return kinds.flatMap((kind) => {
    const known = new Map<string, Needs>();
    const unexamined: Failure[] = [];
    for (const failure of kind) {
      const needs = failures.needsOf(failure, grouping.acceptance);
      if (needs !== undefined) known.set(needs.join(), needs);
      else if (isRepeatable(failure)) unexamined.push(failure);
    }
    return [...groupedBy(unexamined, (failure) => [...effectsIn(failure)].sort().join()).values()].map((own) => ({
      effects: effectsIn(own[0]),
      waiting: own.toReversed(),
      known,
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

async function examineOne(failure: Failure, queue: Alike, allowance: number, options: ExamineOptions): Promise<Examined> {
  const { plan, catalogue, pool, acceptance } = options;
  const address = { position: failure.position, depth: failure.past?.length };
  // The first rerun shows that the failure repeats, and which faults the run has placed at steps.
  const { run } = await pool.runHere(caseOfFailure(failure, plan, catalogue));
  if (!failsAlike({ ...failure, signature: failure.signature ?? failure.verdict }, verdictOf(run)))
    return { ...address, causes: [], isComplete: false, reruns: 1 };
  const found = await needsOf(run, {
    faults: catalogue.faults,
    rerun: pool.rerunner(run.case),
    rerunsMax: allowance - 1,
    isAccepted: (needs) => acceptingId(failure, needs, acceptance) !== undefined,
  });
  for (const needs of found.causes) queue.known.set(needs.join(), needs);
  return { ...address, ...found, reruns: found.reruns + 1 };
}

const mayGoOn = ({ verdict, identity }: Failure): boolean => verdict === 'violation' && identity !== undefined;

/** Code may rely on an assertion, so behind one only a further check counts, and no error or stall. Other checks do not change a run. */
function standsAlone({ verdict, thrown, caveats = [] }: Run): boolean {
  if (verdict === 'violation' || thrown?.startsWith('AssertionError') === true) return true;
  return (thrown !== undefined || verdict === 'liveness') && caveats.every(({ id }) => id !== wentPast('assert').id);
}

/** Runs the case of an accepted failure again, past that failure. */
async function goPast(failure: Failure, before: Examined | undefined, { plan, catalogue, pool }: ExamineOptions): Promise<Examined> {
  const { position, seed, identity = '' } = failure;
  const past = [...(failure.past ?? []), identity];
  const { run } = await pool.runHere(caseOfFailure({ ...failure, past }, plan, catalogue));
  const next = FAILURE_SCHEMA.parse({ ...resultOf(run, position, catalogue), seed, past });
  // The function of `sim.always` returns at its first complaint, so the rest of it has not run.
  const mayHideMore = failure.place !== undefined && failure.invariant !== 'assert';
  const ending = run.verdict === 'pass' && !mayHideMore ? 'passes' : 'cut-short';
  const sequel = standsAlone(run) && !past.includes(next.identity ?? '') ? next : ending;
  return { position, depth: failure.past?.length, causes: [], isComplete: true, ...before, reruns: (before?.reruns ?? 0) + 1, sequel };
}
