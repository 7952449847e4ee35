/** Turns what the evaluator or TLC says about the steps of a run into its verdict. */
import type { FollowedByTlc, Run, Violation } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { awaitsSteps, type Outcome, type SpecSteps, type StepList, stepAt, stepTextAt } from './follow.js';

/** The result for one spec in one run. */
export interface SpecJudgement extends Pick<SpecSteps, 'module' | 'actions' | 'left' | 'isPath'> {
  readonly engine: 'embedded' | 'tlc';
  /** The instances that it does not accept, each with its outcome. */
  readonly objections: readonly (StepList & Exclude<Outcome, { readonly kind: 'accepted' }>)[];
}

/** A run can break many actors in one way. */
export const EXPLAINED_PER_RUN_MAX = 3;

/** Finds the event behind a step. */
export type EventFinder = (module: string, instance: string, step: number) => TraceEvent | undefined;

/** Puts the real keys back into a message. */
const withKeys = (text: string, { keys }: StepList): string =>
  keys === undefined ? text : text.replaceAll(/\bkey(\d+)\b/g, (all, at: string) => JSON.stringify(keys[Number(at)] ?? all).slice(1, -1));

/** The rejections of one spec, in the order in which their instances began. */
export function violationsOf({ module, engine, objections }: SpecJudgement, eventOf?: EventFinder): readonly Violation[] {
  const statement = `The spec ${module} allows every step of a run.`;
  const [rejects, accepts] = engine === 'tlc' ? ['TLC rejects', 'TLC accepts'] : ['the spec forbids', 'the spec allows'];
  return objections
    .filter((objection) => objection.kind === 'rejected')
    .slice(0, EXPLAINED_PER_RUN_MAX)
    .map((objection) => {
      const { instance, lines, at, reason } = objection;
      const event = eventOf?.(module, instance, Math.max(at, 0));
      const step = at < 0 ? 'the first state' : stepTextAt(lines, at);
      const where = at < 0 ? '' : `; it is step ${at + 1} of ${instance}`;
      const seen = withKeys(`${rejects} ${step}${reason?.why === undefined ? '' : `, because ${reason.why}`}`, objection) + where;
      const sentence = reason?.sentence && withKeys(reason.sentence, objection);
      return {
        invariant: module,
        statement,
        expected: `a step that ${accepts}${reason?.state === undefined ? '' : ` in the state ${withKeys(reason.state, objection)}`}`,
        // A reworded comment must not change the id of a failure.
        ...(sentence ? { sentence, seen: `${sentence}: ${seen}`, seenAfterSentence: seen, seenInIds: seen } : { seen }),
        finding: at < 0 ? 'Init' : (stepAt(lines, at)[0]?.action ?? 'state'),
        atMicros: event?.at ?? 0,
        nodes: event === undefined || event.node === '' ? [] : [event.node],
        event: event?.index ?? 0,
        spec: `${module}!${reason?.violated ?? 'Next'}`,
      };
    });
}

export function followedOf(judgement: SpecJudgement): FollowedByTlc {
  const { actions, objections, left = {}, isPath } = judgement;
  const counts = { actions, ...(Object.keys(left).length > 0 && { left }), ...(isPath && { isPath }) };
  const [violation] = violationsOf(judgement);
  if (violation !== undefined) return { result: 'rejected', ...counts, reason: violation.seen };
  const [open] = objections.filter((objection) => objection.kind === 'undecided');
  if (open === undefined) return { result: 'accepted', ...counts };
  return { result: 'undecided', ...counts, reason: `${withKeys(open.why, open)} (${open.instance})` };
}

type Judged = Pick<Run, 'verdict' | 'violations' | 'reason'>;

/**
 * What becomes of a run with this verdict. Undefined if it stays. As with a state graph, a forbidden step counts before the hang or the error
 * that follows it, and after a violated invariant.
 */
export function verdictAfter(verdict: Run['verdict'], judgements: readonly SpecJudgement[], eventOf?: EventFinder): Judged | undefined {
  if (!awaitsSteps(verdict)) return undefined;
  const violations = judgements.flatMap((judgement) => violationsOf(judgement, eventOf));
  if (violations.length > 0) return { verdict: 'spec-divergence', violations };
  const open = judgements.find(({ objections }) => objections.length > 0);
  if (open === undefined || verdict !== 'pass') return undefined;
  return {
    verdict: 'unknown',
    violations: [],
    reason: `it is undecided whether ${open.module} allows the run: ${followedOf(open).reason}`,
  };
}
