/** The failures of a storm by kind and by cause, as `storm --json` has them, and the words that all its reports share. */
import { isAbsenceKind } from '../src/core/absence-kinds.js';
import { PLANNED_NEEDS, isPlannedNeed } from '../src/core/planned-needs.js';
import { EFFECT_WORDS, isFaultEffect, OUTAGES, severityOf } from '../src/core/fault-effects.js';
import type { Seed, Verdict } from '../src/core/run.js';
import { counted } from './text.js';

export interface FailureRuns {
  /** What the smallest run reported, with its numbers and ids. Absent if it was not recorded. */
  readonly message?: string;
  readonly count: number;
  /** That of the smallest run. */
  readonly scenario?: string;
  /** How many of them each scenario had. Only built-in scenarios share a group. */
  readonly scenarios?: Readonly<Record<string, number>>;
  /** The first failing seeds, in the order of the storm. Guided runs have no seed that repeats them, and are only counted. */
  readonly seeds: readonly Seed[];
  /** The failing run with the fewest events. For a cause, runs that had no other faults than it needs are preferred. */
  readonly smallest: { readonly seed: Seed; readonly events: number; readonly traceHash: string };
  /** The command that runs the smallest again. */
  readonly reproduce: string;
  /** The same with `--hash`. Absent if the run has no hash that this version can repeat from a seed. */
  readonly reproduceWithHash?: string;
}

export const printedCommand = ({ reproduce, reproduceWithHash }: FailureRuns): string => reproduceWithHash ?? reproduce;

/** The failures of one kind that need the same. */
export interface FailureCause extends FailureRuns {
  /** Accepts them. Null if they were not examined. */
  readonly id: string | null;
  /** Effects of faults, the mildest first. Without a fault, `late-join`, `planned-restart` or nothing. Null if they were not examined. */
  readonly needs: readonly string[] | null;
  /** Ids of faults that had these effects in them, the most typical first. */
  readonly faults: readonly string[];
  /** The team's reason. */
  readonly accepted?: string;
  /** The id that has accepted them. It differs from `id` if it comes from their message. */
  readonly acceptedAs?: string;
  /** How many of the accepted runs did not go on to their later checks. */
  readonly cutShort?: number;
}

/** Failures of one kind: the same system, check and place. */
export interface FailureGroup extends FailureRuns {
  readonly scenario: string;
  /** Of the smallest. */
  readonly signature: string;
  readonly verdict: Verdict;
  /** The failing line of the user's code and its callers, as `file:line`. */
  readonly place?: readonly string[];
  /** Absent for a run with which only TLC disagrees. */
  readonly causes?: readonly FailureCause[];
  readonly acceptedFile?: string;
  /** Its scenarios are Kelpie's, whose options no user can set. */
  readonly isBuiltIn?: true;
}

type Urgency = Pick<FailureCause, 'needs' | 'accepted'>;

/** One entry of a summary. Its message, smallest run and command are those of its first cause. */
export interface ListedGroup extends FailureRuns, Urgency {
  readonly message: string;
  readonly scenario: string;
  readonly scenarios: Readonly<Record<string, number>>;
  readonly kind: FailureGroup;
  /** One, or all those of its kind that are outages and not accepted. None where only TLC disagrees. */
  readonly causes: readonly FailureCause[];
  /** Runs of its scenarios, or of the storm if each seed chose one. */
  readonly runs: number;
}

function rankOf({ needs }: Urgency): number {
  return needs === null ? Number.MAX_SAFE_INTEGER : Math.max(-1, ...needs.map(severityOf));
}

/** New before accepted, then from no fault over mild to severe ones, and those that were not examined last. */
export const byUrgency = (a: Urgency, b: Urgency): number =>
  Number(a.accepted !== undefined) - Number(b.accepted !== undefined) ||
  rankOf(a) - rankOf(b) ||
  (a.needs?.length ?? 0) - (b.needs?.length ?? 0);

export const isOpen = ({ accepted }: Urgency): boolean => accepted === undefined;

const isOpenOutage = (cause: FailureCause): boolean =>
  isOpen(cause) && cause.needs !== null && cause.needs.length > 0 && cause.needs.every((effect) => OUTAGES.some((one) => one === effect));

/** The most frequent first. */
function scenariosOf(parts: readonly FailureRuns[], { scenario }: FailureGroup): ListedGroup['scenarios'] {
  const counts = new Map<string, number>();
  for (const part of parts)
    for (const [id, count] of Object.entries(part.scenarios ?? { [scenario]: part.count })) counts.set(id, (counts.get(id) ?? 0) + count);
  return Object.fromEntries([...counts].sort(([, a], [, b]) => b - a));
}

const SCENARIOS_NAMED_MAX = 3;

export function groupScenarios({ scenarios }: ListedGroup): string {
  const ids = Object.keys(scenarios);
  const named = ids.slice(0, SCENARIOS_NAMED_MAX).join(', ');
  return ids.length > SCENARIOS_NAMED_MAX ? `${named} and ${counted(ids.length - SCENARIOS_NAMED_MAX, 'more scenario')}` : named;
}

export function listedGroups(storm: {
  readonly failures: readonly FailureGroup[];
  readonly chosenBySeed?: true;
  readonly scenarios: readonly { readonly id: string; readonly seeds: number }[];
}): readonly ListedGroup[] {
  const listed = storm.failures.flatMap((kind): ListedGroup[] => {
    const among = storm.scenarios.filter(({ id }) => storm.chosenBySeed === true || Object.hasOwn(scenariosOf([kind], kind), id));
    const runs = among.reduce((sum, { seeds }) => sum + seeds, 0);
    const { causes: all = [] } = kind;
    if (all.length === 0)
      return [
        { ...kind, scenarios: scenariosOf([kind], kind), needs: null, message: kind.message ?? kind.signature, kind, causes: all, runs },
      ];
    const outages = all.filter(isOpenOutage);
    return all
      .filter((cause) => outages.indexOf(cause) <= 0)
      .map((first) => {
        const causes = first === outages[0] ? outages : [first];
        const count = causes.reduce((sum, cause) => sum + cause.count, 0);
        const seeds = causes.flatMap((cause) => cause.seeds).sort((a, b) => (a < b ? -1 : 1));
        return {
          scenario: kind.scenario,
          ...first,
          scenarios: scenariosOf(causes, kind),
          message: first.message ?? kind.signature,
          count,
          seeds,
          kind,
          causes,
          runs,
        };
      });
  });
  return listed.sort(byUrgency);
}

function wordsOf(need: string): string {
  if (isPlannedNeed(need)) return PLANNED_NEEDS[need].words;
  return isFaultEffect(need) ? EFFECT_WORDS[need] : need;
}

/** Such as "a killed process (as in crash/kill-process)". */
function effectsText({ needs, faults: [typical] }: FailureCause): string {
  const words = (needs ?? []).map(wordsOf);
  const list = words.length <= 1 ? (words[0] ?? 'no fault') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
  return typical === undefined || words.includes(typical) ? list : `${list} (as in ${typical})`;
}

/** The option that leaves out the most severe need of each cause, and so keeps the most faults. Empty if they need no fault. */
function optionLines(causes: readonly FailureCause[]): readonly string[] {
  const needs = [...new Set(causes.flatMap((cause) => cause.needs?.slice(-1) ?? []))];
  if (needs.length === 0) return [];
  if (needs.includes('rollout')) return ["if the system need not survive that, set 'rollouts' to those that it must"];
  if (needs.includes('previous-version')) return [];
  const absence = needs.find(isAbsenceKind);
  if (absence !== undefined) return [`if the system need not survive that, leave out the option ${PLANNED_NEEDS[absence].option}`];
  const option = needs.every(isFaultEffect) ? 'withoutEffects' : 'withoutFaults';
  return [`if the system need not survive that, set ${option}: [${needs.map((need) => `'${need}'`).join(', ')}]`];
}

/** One seed may lose its failure only because the schedule changes. Other seeds must agree, and none of its kind may fail with less. */
function isConfirmed({ kind, causes, count }: Pick<ListedGroup, 'kind' | 'causes' | 'count'>): boolean {
  const isLess = (other: FailureCause, { needs }: FailureCause): boolean =>
    other.needs !== null && needs !== null && other.needs.length < needs.length && other.needs.every((need) => needs.includes(need));
  if (causes.every(({ needs }) => needs?.length === 0)) return true;
  return count > 1 && !(kind.causes ?? []).some((other) => !causes.includes(other) && causes.some((own) => isLess(other, own)));
}

/** What a group needs and its share of the seeds, its ids, and how to leave it out. */
function needLines({ kind, causes, count, runs, accepted }: ListedGroup): readonly string[] {
  const [first, ...others] = causes;
  if (first === undefined) return [];
  const percent = Math.floor((100 * count) / runs);
  const share = `${percent === 0 ? 'under 1' : percent} % of the seeds`;
  if (first.id === null) return [`${share}; not examined`];
  const options = kind.isBuiltIn === true ? [] : optionLines(causes);
  const claim = isConfirmed({ kind, causes, count }) ? 'needs' : 'depends on timing, or needs';
  if (others.length === 0)
    return [
      `${share}; ${claim} ${effectsText(first)}`,
      `id: ${first.id}`,
      ...(accepted === undefined ? options : [`accepted: ${accepted}`]),
      ...(first.cutShort ? [`it cut ${counted(first.cutShort, 'run')} short, so later checks may have been missed`] : []),
    ];
  return [
    `${share}; ${claim} a late or lost message, through one of these:`,
    ...causes.map((cause) => `- ${effectsText(cause)}: ${counted(cause.count, 'seed')}, such as ${cause.smallest.seed}`),
    `ids: ${first.id}, and the same with ${others.map(({ needs }) => `@${needs?.join('+')}`).join(', ')}`,
    ...options,
  ];
}

export const causeLines = (group: ListedGroup): readonly string[] => [
  ...(group.kind.place === undefined ? [] : [`at ${group.kind.place.join(', called from ')}`]),
  ...needLines(group),
];
