/** Has TLC judge the steps of any number of runs, and turns its outcomes into verdicts. */
import type { Mapping } from '../../../src/core/mapping.js';
import type { FollowedByTlc, Run, Violation } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { libraryOf } from '../model-checkers/tla-library.js';
import { findTlc } from '../model-checkers/tlc.js';
import { explainAll } from './explain.js';
import { type Outcome, type SpecSteps, type StepList, stepsOf, stepText } from './follow.js';
import { followAll } from './follow-all.js';
import { followerOf } from './followers.js';
import type { Tlc } from './run-module.js';

/** What TLC says about one spec in one run. */
export interface SpecJudgement {
  readonly module: string;
  readonly actions: number;
  /** The instances that it does not accept, each with its outcome. */
  readonly objections: readonly (StepList & Exclude<Outcome, { readonly kind: 'accepted' }>)[];
}

export interface JudgeOptions {
  /** False where only the verdict counts. A reason takes another start of TLC. */
  readonly explains: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** A run can break many actors in one way. */
const EXPLAINED_PER_RUN_MAX = 3;

/** Searches run many cases with equal instances. The size is in characters. */
const KNOWN_MAX = 4_000_000;
const known = { outcomes: new Map<Mapping, Map<string, Outcome>>(), size: 0 };

/** Rejects with UsageError if TLC is missing, or cannot read a spec. */
export async function judgeAll(
  runs: readonly (readonly SpecSteps[])[],
  mappings: readonly Mapping[],
  { explains, signal }: JudgeOptions,
): Promise<readonly (readonly SpecJudgement[])[]> {
  const outcomes = new Map<string, ReadonlyMap<string, Outcome>>();
  for (const mapping of new Map(mappings.map((one) => [one.module, one])).values()) {
    const own = runs.flatMap((specs) => specs.filter(({ module }) => module === mapping.module));
    if (own.every(({ instances }) => instances.length === 0)) continue;
    try {
      const place = await findTlc({ library: await libraryOf([]) });
      outcomes.set(mapping.module, await outcomesOf(mapping, own, { place, signal }, explains));
    } catch (error) {
      throw error instanceof ModelCheckError ? new UsageError(`TLC cannot follow runs through ${mapping.module}: ${error.message}`) : error;
    }
  }
  return runs.map((specs) =>
    specs.map(({ module, actions, instances }) => ({
      module,
      actions,
      objections: instances.flatMap((instance) => {
        const outcome = outcomes.get(module)?.get(instance.lines) ?? { kind: 'undecided', why: 'TLC did not get its steps' };
        return outcome.kind === 'accepted' ? [] : [{ ...instance, ...outcome }];
      }),
    })),
  );
}

async function outcomesOf(
  mapping: Mapping,
  runs: readonly SpecSteps[],
  tlc: Tlc,
  explains: boolean,
): Promise<ReadonlyMap<string, Outcome>> {
  const follower = followerOf(mapping);
  const names = [...new Set(runs.flatMap((run) => run.names))].sort();
  if (known.size > KNOWN_MAX) Object.assign(known, { outcomes: new Map(), size: 0 });
  const outcomes = known.outcomes.get(mapping) ?? new Map<string, Outcome>();
  known.outcomes.set(mapping, outcomes);
  const open = runs
    .flatMap(({ instances }) => instances.map(({ lines }) => lines))
    .filter((lines) => (outcomes.get(lines)?.kind ?? 'undecided') === 'undecided');
  for (const [lines, outcome] of await followAll(follower, open, names, tlc)) {
    outcomes.set(lines, outcome);
    known.size += lines.length;
  }
  const rejectedIn = ({ instances }: SpecSteps): readonly (readonly [string, Extract<Outcome, { readonly kind: 'rejected' }>])[] =>
    instances.flatMap(({ lines }) => {
      const outcome = outcomes.get(lines);
      return outcome?.kind === 'rejected' ? [[lines, outcome] as const] : [];
    });
  const rejected = [...new Map(explains ? runs.flatMap((run) => rejectedIn(run).slice(0, EXPLAINED_PER_RUN_MAX)) : [])].filter(
    ([, { reason }]) => reason === undefined,
  );
  if (rejected.length === 0) return outcomes;
  const beginnings = rejected.map(([lines, { at }]) => lines.split('\n', Math.max(at, 0) + 1).join('\n'));
  const reasons = await explainAll(follower, beginnings, names, tlc);
  for (const [nth, [lines, outcome]] of rejected.entries()) {
    const reason = reasons[nth];
    if (reason !== undefined) outcomes.set(lines, { ...outcome, reason });
  }
  return outcomes;
}

/** Finds the event behind a step. */
export type EventFinder = (module: string, instance: string, step: number) => TraceEvent | undefined;

const STEP_LENGTH_MAX = 300;

/** The rejections of one spec, in the order in which their instances began. */
export function violationsOf({ module, objections }: SpecJudgement, eventOf?: EventFinder): readonly Violation[] {
  const statement = `The spec ${module} allows every step of a run.`;
  return objections
    .filter((objection) => objection.kind === 'rejected')
    .slice(0, EXPLAINED_PER_RUN_MAX)
    .map(({ instance, lines, at, reason }) => {
      const steps = stepsOf(lines.split('\n')[Math.max(at, 0)] ?? '[]');
      const event = eventOf?.(module, instance, Math.max(at, 0));
      const step = at < 0 ? 'the first state' : stepText(steps).slice(0, STEP_LENGTH_MAX);
      const where = at < 0 ? '' : `; it is step ${at + 1} of ${instance}`;
      return {
        invariant: module,
        statement,
        promise: statement,
        expected: `a step that TLC accepts${reason?.state === undefined ? '' : ` in the state ${reason.state}`}`,
        seen: `TLC rejects ${step}${reason === undefined ? '' : `, because ${reason.why}`}${where}`,
        finding: at < 0 ? 'Init' : (steps[0]?.action ?? 'state'),
        atMicros: event?.at ?? 0,
        nodes: event === undefined || event.node === '' ? [] : [event.node],
        event: event?.index ?? 0,
        spec: `${module}!${reason?.violated ?? 'Next'}`,
      };
    });
}

export function followedOf(judgement: SpecJudgement): FollowedByTlc {
  const { actions, objections } = judgement;
  const [violation] = violationsOf(judgement);
  if (violation !== undefined) return { result: 'rejected', actions, reason: violation.seen };
  const [open] = objections.filter((objection) => objection.kind === 'undecided');
  return open === undefined ? { result: 'accepted', actions } : { result: 'undecided', actions, reason: `${open.why} (${open.instance})` };
}

type Judged = Pick<Run, 'verdict' | 'violations' | 'reason'>;

/** What becomes of a run that has passed. Undefined if it still does. */
export function verdictAfter(judgements: readonly SpecJudgement[], eventOf?: EventFinder): Judged | undefined {
  const violations = judgements.flatMap((judgement) => violationsOf(judgement, eventOf));
  if (violations.length > 0) return { verdict: 'spec-divergence', violations };
  const open = judgements.find(({ objections }) => objections.length > 0);
  return (
    open && {
      verdict: 'unknown',
      violations: [],
      reason: `it is undecided whether ${open.module} allows the run: ${followedOf(open).reason}`,
    }
  );
}
