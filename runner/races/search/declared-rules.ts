/** What a search does about the rules of a description: it tries each before any request, and follows up what a trial has seen of them. */
import type { RuleChecks } from '../report/races-report.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { groupedBy } from '../../../src/races/judge/paths.js';
import type { Checked } from '../../../src/races/rules/checked.js';
import { BROKEN, causeOfBreach } from '../../../src/races/rules/rule-trials.js';
import { serialOf, type Trial } from '../../../src/races/trial.js';
import { trialKindOf } from '../../../src/races/trials/lookup.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import type { RunResult } from '../running/planned-run.js';

type Bare = Omit<PlannedTrial, 'profiles'>;
type Play = (planned: Bare) => Promise<RunResult>;

/** The cause of a finding, as far as it concerns a rule. */
export interface BreachCause {
  readonly kind: string;
  readonly rule?: string | undefined;
  readonly isAssumed?: true;
}

/** What a trial finally shows of one rule. */
export interface RuleResult<Planned extends Bare> {
  /** The trial as it is played for that rule. */
  readonly planned: Planned;
  readonly played: RunResult;
  readonly checked: Checked;
}

/**
 * A finding is about one rule and one cause, so that accepting what a kill does to a rule does not hide a race. A rule that serial requests break
 * is broken in other trials too.
 */
export const explainsBreach = (known: BreachCause, cause: BreachCause): boolean =>
  known.rule === cause.rule && [cause.kind, BROKEN.inTurn.kind].includes(known.kind);

export const isReported = (known: readonly BreachCause[], trial: Trial, rule: string): boolean =>
  known.some((one) => one.isAssumed !== true && explainsBreach(one, { kind: causeOfBreach(trial, trialKindOf(trial)).kind, rule }));

/** Plays the trial again if the rule sends requests, and again with a long wait if it is not met once the service seems settled. */
export async function resultOfRule<Planned extends Bare>(first: RuleResult<Planned>, play: Play): Promise<RuleResult<Planned>> {
  const { name, when } = first.checked;
  const again = async (planned: Planned): Promise<RuleResult<Planned>> => {
    const played = await play(planned);
    const unfinished = { name, when, checks: 0, obstacle: `its run did not end: ${played.run?.reason?.split('\n')[0] ?? 'it hangs'}` };
    return { planned, played, checked: played.observation?.rules?.[0] ?? unfinished };
  };
  const planned = { ...first.planned, trial: { ...first.planned.trial, rule: { name } } };
  const result = first.checked.needsOwnRun === true ? await again(planned) : { ...first, planned };
  if (when === 'always' || result.checked.breach === undefined) return result;
  return again({ ...planned, trial: { ...planned.trial, rule: { name, waits: true } }, isCold: true });
}

/** Throws UsageError unless each rule holds after the setup. */
export async function tryRulesAtRest(play: Play): Promise<void> {
  const planned = { trial: serialOf([]) };
  const played = await play(planned);
  for (const seen of played.observation?.rules ?? []) {
    const { name, breach, obstacle } = (await resultOfRule({ planned, played, checked: seen }, play)).checked;
    const failure = breach?.hasThrown === true ? breach.lines[0] : obstacle;
    if (failure !== undefined) throw new UsageError(`the rule '${name}' cannot be checked; correct it in 'rules'\n  ${failure}`);
    if (breach === undefined) continue;
    const remedy = 'a rule must find nothing while all is well, so correct it, or the data of the schema and of setUp';
    throw new UsageError([`the rule '${name}' is broken before any request; ${remedy}`, ...breach.lines].join('\n  '));
  }
}

export function countOf({ name, checks, obstacle }: Checked): RuleChecks {
  const isUnchecked = obstacle !== undefined || checks === 0;
  return { name, checks, trials: Number(!isUnchecked), unchecked: Number(isUnchecked), ...(obstacle !== undefined && { why: obstacle }) };
}

/** Adds up the counts of each rule. */
export function joinedChecks(all: readonly RuleChecks[]): readonly RuleChecks[] {
  return [...groupedBy(all, ({ name }) => name)].map(([name, same]) => {
    const sum = (field: 'checks' | 'trials' | 'unchecked'): number => same.reduce((total, one) => total + one[field], 0);
    const why = same.find((one) => one.why !== undefined)?.why;
    return { name, checks: sum('checks'), trials: sum('trials'), unchecked: sum('unchecked'), ...(why !== undefined && { why }) };
  });
}
