/** The result of one run of a storm. It is small, because a storm keeps and stores one for every run. */
import { isUndecided } from '../../../reports/cross-check.js';
import { z } from 'zod';
import { plannedNeedsOf } from '../../../src/core/planned-needs.js';
import { CROSS_CHECK_RESULTS, type SpecCrossCheck } from '../../../reports/cross-check.js';
import { resultsOf } from '../../../reports/overview/checks.js';
import { type Case, type Run, type Seed, VERDICTS, type Verdict } from '../../../src/core/run.js';
import { type Catalogue, isBuiltIn } from '../../../src/core/catalogue.js';
import { withoutReferences } from '../../../src/core/secrets/references.js';
import { goingPast } from '../../cases/case.js';
import { CASE_SCHEMA } from '../../cases/case-file.js';
import { caseAt, type Plan } from './plan.js';
import { SEED_SCHEMA } from '../../cases/stored-fields.js';
import type { DeterminismOutcome } from '../determinism/determinism.js';
import { failedCheckOf, identityOf } from '../../runs/case-verdict.js';
import { messageOf, signatureOf } from '../../runs/signature.js';
import type { Spelling } from '../../../src/core/message-form.js';
import { FORMER_SPELLING, OTHER_SPELLING } from '../../stored/accepted.js';
import { formKindOf, isKnownByFields, kindOfSignature } from './causes/kind.js';
import type { StepSightings } from './step-coverage.js';

export interface SeedResult {
  /** Position in the plan. */
  readonly position: number;
  readonly scenario: string;
  readonly seed: Seed;
  readonly verdict: Verdict;
  readonly events: number;
  /** Empty when the run did not finish. */
  readonly traceHash: string;
  /** Absent when its programs printed nothing. */
  readonly outputHash?: string | undefined;
  /** Null when the run passed. */
  readonly signature: string | null;
  /** The signature with its numbers and ids. */
  readonly message?: string | undefined;
  /** See `causes/kind.ts`. Where it was not recorded, the signature gives it. */
  readonly kind?: string | undefined;
  /** The kind that its message alone or the former spelling would give it, if that is another one. An id with it accepts the failure while no other kind shares it. */
  readonly wordedKind?: string | undefined;
  /** The kind that it had while the names of clients counted, if that is another one. An id with it accepts the failure. */
  readonly narrowerKind?: string | undefined;
  /** The failing line of the user's code and its callers. */
  readonly place?: readonly string[] | undefined;
  readonly identity?: string | undefined;
  /** See `Case.past`. Only a rerun has it. */
  readonly past?: readonly string[] | undefined;
  /** The first violated invariant. */
  readonly invariant: string | null;
  readonly drawn: readonly string[];
  readonly fired: readonly string[];
  /** Of a failure whose workload has late joins or planned restarts. */
  readonly absences?: readonly string[] | undefined;
  /** Coverage goals that the run reached. */
  readonly reached: readonly string[];
  /** Goals that an open-ended scenario stated in this run and did not reach. Other scenarios declare theirs. */
  readonly missed?: readonly string[] | undefined;
  /** The invariants and stated checks that had something to check, and were judged. Absent if that was not recorded. */
  readonly exercised?: readonly string[] | undefined;
  /** The invariants that it has violated besides `invariant`. */
  readonly alsoViolated?: readonly string[] | undefined;
  /** Checks that the simulation stated in this run and never decided. Scenarios declare their invariants. */
  readonly undecided?: readonly string[] | undefined;
  /** The steps that were compared with each spec, for specs that had any. */
  readonly specSteps?: Readonly<Record<string, number>> | undefined;
  /** The actions of each spec through which TLC has followed the run, with their values. */
  readonly followed?: Readonly<Record<string, number>> | undefined;
  /** The instances of those specs whose judging has ended early, by reason. */
  readonly left?: Readonly<Record<string, number>> | undefined;
  /** What TLC says about Kelpie's small models, for a run of its sample. */
  readonly sampled?: readonly SpecCrossCheck[] | undefined;
  /** It has not passed only because its steps got no verdict. */
  readonly isUndecided?: true | undefined;
  /** It fails only with `--tlc`. */
  readonly tlc?: true | undefined;
  readonly idleInvariants?: Run['idleInvariants'] | undefined;
  readonly asked?: Run['asked'] | undefined;
  readonly eventTypes?: Run['eventTypes'] | undefined;
  readonly caveats?: Run['caveats'] | undefined;
  /** Result of the determinism check: null without one, empty when both runs were equal, else a report of the difference. */
  readonly twin: string | null;
  /** See `means.ts`. Absent for a run that ended its worker. */
  readonly tried?: readonly string[] | undefined;
  /** See `step-coverage.ts`. */
  readonly steps?: StepSightings | undefined;
  /** The whole case of a guided run. `seed` has only drawn how it differs from an earlier one. */
  readonly case?: Case | undefined;
}

export const SPEC_CROSS_CHECK_SCHEMA = z.object({
  module: z.string(),
  result: z.enum(CROSS_CHECK_RESULTS),
  steps: z.int().min(0),
  reason: z.string().optional(),
  event: z.int().optional(),
  hasValues: z.literal(true).optional(),
});

const ASKED_SCHEMA = z.strictObject({
  id: z.string(),
  missing: z.string().optional(),
  isRequired: z.literal(true).optional(),
  isCheck: z.literal(true).optional(),
});

export const SEED_RESULT_SCHEMA = z.strictObject({
  position: z.int().min(0),
  scenario: z.string(),
  seed: SEED_SCHEMA,
  verdict: z.enum(VERDICTS),
  events: z.int().min(0),
  traceHash: z.string(),
  outputHash: z.string().optional(),
  signature: z.string().nullable(),
  message: z.string().optional(),
  kind: z.string().optional(),
  wordedKind: z.string().optional(),
  narrowerKind: z.string().optional(),
  place: z.array(z.string()).readonly().optional(),
  identity: z.string().optional(),
  past: z.array(z.string()).readonly().optional(),
  invariant: z.string().nullable(),
  drawn: z.array(z.string()),
  fired: z.array(z.string()),
  absences: z.array(z.string()).optional(),
  reached: z.array(z.string()),
  missed: z.array(z.string()).optional(),
  exercised: z.array(z.string()).optional(),
  alsoViolated: z.array(z.string()).optional(),
  undecided: z.array(z.string()).optional(),
  specSteps: z.record(z.string(), z.int().min(0)).optional(),
  followed: z.record(z.string(), z.int().min(0)).optional(),
  left: z.record(z.string(), z.int().min(0)).optional(),
  sampled: z.array(SPEC_CROSS_CHECK_SCHEMA).readonly().optional(),
  isUndecided: z.literal(true).optional(),
  tlc: z.literal(true).optional(),
  idleInvariants: z.array(z.string()).optional(),
  asked: z.array(ASKED_SCHEMA).optional(),
  eventTypes: z.array(z.string()).optional(),
  caveats: z.array(z.strictObject({ id: z.string(), text: z.string() })).optional(),
  twin: z.string().nullable(),
  tried: z.array(z.string()).optional(),
  steps: z.partialRecord(z.enum(['seen', 'crashed', 'paused', 'isolated']), z.array(z.string())).optional(),
  case: CASE_SCHEMA.transform((run) => run as Case).optional(),
});

/** What a storm keeps in memory of a run that failed. */
export const FAILURE_SCHEMA = z.object(SEED_RESULT_SCHEMA.shape).pick({
  position: true,
  scenario: true,
  seed: true,
  verdict: true,
  events: true,
  traceHash: true,
  signature: true,
  message: true,
  kind: true,
  wordedKind: true,
  narrowerKind: true,
  place: true,
  identity: true,
  past: true,
  tlc: true,
  invariant: true,
  fired: true,
  absences: true,
  twin: true,
});

export type Failure = Pick<SeedResult, keyof typeof FAILURE_SCHEMA.shape | 'case'>;

function failureOf(
  run: Pick<Run, 'verdict' | 'violations' | 'reason' | 'thrown' | 'uncaught' | 'assertion' | 'case' | 'otherHosts'>,
  isOfBuiltIn = false,
): Pick<SeedResult, 'message' | 'kind' | 'wordedKind' | 'narrowerKind' | 'place' | 'identity'> {
  const { place } = failedCheckOf(run);
  const hasFields = place !== undefined || isKnownByFields(run, isOfBuiltIn);
  const kindIn = (spelling?: Spelling): string => {
    const worded = formKindOf(run, spelling);
    const own = identityOf(run, spelling);
    return hasFields && own ? worded.slice(0, -own.length) + own : worded;
  };
  const kind = kindIn();
  const formerKind = kindIn(FORMER_SPELLING);
  const isRespelled = formerKind !== kind && OTHER_SPELLING.test(failedCheckOf(run).seen);
  const wordedKind = isRespelled ? formerKind : formKindOf(run);
  const earlier = { ...(kind !== wordedKind && { wordedKind }), ...(formerKind !== kind && !isRespelled && { narrowerKind: formerKind }) };
  const lines = run.violations[0]?.step?.lines ?? place?.lines;
  return { message: messageOf(run), kind, ...earlier, place: lines, identity: identityOf(run) };
}

export function resultOf(run: Run, position: number, catalogue?: Catalogue): SeedResult {
  const absences = run.verdict === 'pass' ? [] : plannedNeedsOf(run.case);
  return {
    position,
    scenario: run.scenario,
    seed: run.seed,
    verdict: run.verdict,
    events: run.events,
    traceHash: run.traceHash,
    ...(run.outputHash === undefined ? {} : { outputHash: run.outputHash }),
    signature: run.verdict === 'pass' ? null : signatureOf(run),
    ...(run.verdict === 'pass' ? {} : failureOf(run, catalogue && isBuiltIn(catalogue, run.scenario))),
    invariant: run.violations[0]?.invariant ?? null,
    drawn: run.faults.map(({ id }) => id),
    fired: run.faults.filter(({ fired }) => fired > 0).map(({ id }) => id),
    ...(absences.length === 0 ? {} : { absences }),
    reached: Object.keys(run.sometimes).filter((name) => (run.sometimes[name] ?? 0) > 0),
    ...checkedIn(run),
    ...(isUndecided(run) && { isUndecided: true }),
    ...(run.asked && { asked: run.asked }),
    ...(run.idleInvariants === undefined ? {} : { idleInvariants: run.idleInvariants }),
    ...(run.eventTypes === undefined ? {} : { eventTypes: run.eventTypes }),
    ...(run.caveats === undefined ? {} : { caveats: run.caveats }),
    twin: null,
  };
}

function checkedIn(run: Run): Pick<SeedResult, 'exercised' | 'alsoViolated' | 'undecided' | 'specSteps'> {
  const results = resultsOf(run);
  const undecided = results.filter(({ result, times }) => result === 'unexercised' && times !== undefined).map(({ id }) => id);
  const alsoViolated = results.filter(({ id, result }) => result === 'violated' && id !== run.violations[0]?.invariant).map(({ id }) => id);
  const specSteps = Object.entries(run.spec).flatMap(([module, { steps }]) => (steps === 0 ? [] : [[module, steps] as const]));
  return {
    exercised: results.filter(({ result }) => result === 'holds' || result === 'violated').map(({ id }) => id),
    ...(alsoViolated.length === 0 ? {} : { alsoViolated }),
    ...(undecided.length === 0 ? {} : { undecided }),
    ...(specSteps.length === 0 ? {} : { specSteps: Object.fromEntries(specSteps) }),
  };
}

/** The result of a run after TLC has not accepted its steps. */
export function afterObjection(result: SeedResult, run: Pick<Run, 'verdict' | 'violations' | 'reason' | 'case'>): SeedResult {
  const absences = plannedNeedsOf(run.case);
  return {
    ...result,
    verdict: run.verdict,
    signature: signatureOf(run),
    ...failureOf(run),
    invariant: run.violations[0]?.invariant ?? null,
    ...(absences.length === 0 ? {} : { absences }),
    ...(run.verdict === 'unknown' && { isUndecided: true }),
    ...(run.case.tlc && { tlc: true }),
    ...(result.case && { case: run.case }),
  };
}

/** The result after a determinism check. A difference replaces the verdict of the first run. */
export function afterCheck(result: SeedResult, outcome: DeterminismOutcome): SeedResult {
  if (outcome.kind === 'equal') return { ...result, twin: '' };
  return {
    ...result,
    verdict: 'nondeterminism',
    signature: outcome.signature,
    message: outcome.signature,
    kind: kindOfSignature(outcome.signature, 'nondeterminism', []),
    wordedKind: undefined,
    narrowerKind: undefined,
    place: undefined,
    identity: undefined,
    invariant: null,
    twin: outcome.report,
  };
}

export function caseOfFailure({ case: guided, position, past, tlc }: Failure, plan: Plan, catalogue: Catalogue): Case {
  const run = guided === undefined ? caseAt(plan, position, catalogue) : withoutReferences(guided, 'a case of the storm');
  return goingPast(past, tlc ? { ...run, tlc } : run);
}
