/** Puts a wrong outcome beside the serial ones, with only what differs between them. */
import { shortName } from './derived-requests.js';
import { factText } from './fact-text.js';
import { type Fact, sourcesOf } from './facts.js';
import type { Comparer } from './judge/comparer.js';
import { groupedBy } from './judge/paths.js';
import { recordsOf } from './judge/rules.js';
import { statusOf } from './judge/statuses.js';
import { responseFacts } from './observation.js';
import { isRead, kindOf } from './sources.js';
import { storeKindOf } from './stores/lookup.js';
import type { Trial } from './trial.js';
import { trialKindOf } from './trials/lookup.js';
import type { Objection } from './trials/planned-trial.js';

export interface ComparedOutcome {
  /** Such as `withdraw, then deposit`. */
  readonly label: string;
  readonly isWrong: boolean;
  readonly statuses: readonly string[];
  /** What it has and another outcome has not, one fact each. */
  readonly facts: readonly string[];
}

const FACTS_MAX = 4;

/** For a source of which only other outcomes show something. */
function lackingText(source: string): string {
  const item = kindOf(source) === 'file' ? 'file' : storeKindOf(source)?.item;
  return `${source}: ${item === undefined ? 'none' : `no such ${item}`}`;
}

function labelOf(baseline: Trial, trial: Trial): string {
  const { sent } = baseline;
  const own = (trialKindOf(trial).labelOf ?? trialKindOf(baseline).labelOf)?.(baseline);
  if (own !== undefined) return own;
  if (trialKindOf(trial).isRace && sent.length > 0)
    return `${sent.length < trial.sent.length ? 'only ' : ''}${sent.map(({ name }) => shortName(name)).join(', then ')}`;
  return ['not sent', 'sent once', 'sent twice'][sent.length] ?? '';
}

type Bags = readonly (readonly Fact[])[];

/** For each outcome, the facts that not all have. */
function distinctive(facts: Bags, showsBodies: boolean, comparer: Comparer): Bags {
  const common = facts.reduce((shared, own) => comparer.minus(shared, comparer.minus(shared, own)));
  const differing = facts.map((own) => comparer.minus(own, common));
  const sources = sourcesOf(differing.flat());
  // Bodies may differ only in which values are equal.
  if (showsBodies) return facts.map((own) => own.filter(([source]) => sources.length === 0 || sources.includes(source)));
  // Reads mostly repeat what the stores have. They are shown if nothing else tells the wrong outcome, which is the last, from another.
  const apart = differing.map((own) => comparer.differing(own, differing.at(-1) ?? []));
  const needsReads = apart.some((some) => some.length > 0 && some.every(isRead));
  return needsReads ? differing : differing.map((own) => own.filter(([source]) => !isRead(source)));
}

/** Of rows that are alike, an outcome shows all that it has. */
function linesOf(all: readonly Fact[], shown: Bags, at: number, showsBodies: boolean, comparer: Comparer): readonly string[] {
  const listed = showsBodies ? (shown[at] ?? []) : all.filter((fact) => shown.flat().some((one) => comparer.isAlike(fact, one)));
  const peers = shown.toSpliced(at, 1).flat();
  const sorted = listed.toSorted(([a], [b]) => Number(a > b) - Number(a < b));
  const usual = sorted.map((fact) => factText(fact, peers, comparer));
  // Two different rows must not read as one that is there twice.
  const texts = sorted.map((fact, nth) => {
    const twins = sorted.filter((other, otherNth) => usual[otherNth] === usual[nth] && !comparer.isAlike(other, fact));
    return twins.length === 0 ? (usual[nth] ?? '') : factText(fact, twins, comparer);
  });
  const withCounts = [...groupedBy(texts, String)].map(([text, { length }]) => (length > 1 ? `${length} times ${text}` : text));
  const lacking = sourcesOf(shown.flat()).filter((source) => !sourcesOf(listed).includes(source));
  const lines = [...(showsBodies ? texts : withCounts), ...lacking.map(lackingText)];
  return lines.length <= FACTS_MAX + 1 ? lines : [...lines.slice(0, FACTS_MAX), `and ${lines.length - FACTS_MAX} more`];
}

export function compare(trial: Trial, objection: Objection, comparer: Comparer): readonly ComparedOutcome[] {
  const { problem, outcome, expected, withoutRejected, sources, lines } = objection;
  if (lines !== undefined) return [{ label: problem.label, isWrong: true, statuses: [], facts: lines }];
  const serials = (withoutRejected ?? expected).flatMap(({ serial, outcomes }) =>
    outcomes.map((one) => ({ ...one, label: labelOf(serial, trial) })),
  );
  const firsts = serials.filter((one, at) => serials.findIndex(({ label }) => label === one.label) === at);
  const all = [...firsts, { ...outcome, label: problem.label }];

  const showsBodies = problem.showsBodies === true;
  const records = trialKindOf(trial).isRace
    ? []
    : recordsOf(comparer.rules).filter(({ except, requests }) => (except ?? requests) === undefined);
  const isShown = ([source]: Fact): boolean => sources?.includes(source) ?? !records.some(({ path }) => path === source);
  const facts = all.map(({ results, state }) => (showsBodies ? responseFacts(results) : comparer.compared(state).filter(isShown)));
  const shown = distinctive(facts, showsBodies, comparer);
  return all.map(({ label, results }, at) => ({
    label,
    isWrong: at === all.length - 1,
    statuses: results.map(statusOf),
    facts: linesOf(facts[at] ?? [], shown, at, showsBodies, comparer),
  }));
}

/** The message of a saved case, on one line. */
export function objectionText(trial: Trial, objection: Objection, comparer: Comparer): string {
  const subject = (trialKindOf(trial).isRace ? trial.sent : trial.sent.slice(0, 1)).map(({ name }) => name).join(' and ');
  const lines = compare(trial, objection, comparer).map(
    ({ label, statuses, facts }) => `${label}: ${[statuses.join(', '), ...facts].filter(Boolean).join('; ')}`,
  );
  return [`${subject || (trial.kind === 'job' ? 'a job' : 'two instances')} ${objection.problem.says}`, ...lines].join(' | ');
}
