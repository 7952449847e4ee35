/** Puts a wrong outcome beside the serial ones, with only what differs between them. */
import type { Fact } from './facts.js';
import { type Comparer, type Masked, MASKED, render } from './judge/comparer.js';
import { statusOf } from './judge/statuses.js';
import { responseFacts } from './judge/volatile.js';
import type { Outcome } from './observation.js';
import { kindOf } from './sources.js';
import { storeKindOf } from './stores/lookup.js';
import type { Serial, Trial } from './trial.js';
import type { Objection } from './trials/experiment.js';
import { trialKindOf } from './trials/lookup.js';

export interface ComparedOutcome {
  /** Such as `withdraw, then deposit`. */
  readonly label: string;
  readonly isWrong: boolean;
  readonly statuses: readonly string[];
  /** What it has and another outcome has not, one fact each. */
  readonly facts: readonly string[];
}

const FACT_LENGTH_MAX = 110;
const FACTS_MAX = 4;
const ID_LENGTH = 9;

/** For a source of which only other outcomes show something. */
function lackingText(source: string): string {
  const item = kindOf(source) === 'file' ? 'file' : storeKindOf(source)?.item;
  return `${source}: ${item === undefined ? 'none' : `no such ${item}`}`;
}

function labelOf({ sent }: Serial, trial: Trial): string {
  if (trialKindOf(trial).isRace && sent.length > 0)
    return `${sent.length < trial.sent.length ? 'only ' : ''}${sent.map(({ name }) => name).join(', then ')}`;
  return ['not sent', 'sent once', 'sent twice'][sent.length] ?? '';
}

/** The leaves of a value by their paths, without those that say nothing. */
function leavesOf(value: Masked, path = ''): readonly (readonly [path: string, leaf: Masked])[] {
  if (typeof value === 'string') return value === MASKED ? [] : [[path, value]];
  if ('items' in value) return value.items.length === 0 ? [[path, '[]']] : value.items.flatMap((item) => leavesOf(item, `${path}[]`));
  const isName = /^(?:key|path)$/.test(path) && value.fields.every(([key]) => /^"\d+"$/.test(key));
  if (isName && value.fields.length === 0) return [];
  if (isName) return [[path, value.fields.map(([, part]) => render(part, shownId).replaceAll('"', '')).join(path === 'key' ? ':' : '/')]];
  return value.fields.flatMap(([key, field]) => leavesOf(field, `${path}${path === '' ? '' : '.'}${render(key).replaceAll('"', '')}`));
}

const shownId = (id: string): string => (id.length > ID_LENGTH ? `${id.slice(0, ID_LENGTH - 3)}...` : id);

/** @param peers the facts of the other outcomes. What tells this one from them comes first. */
function textOf(fact: Fact, peers: readonly Fact[], comparer: Comparer): string {
  const shapesOf = (one: Fact): readonly string[] => leavesOf(comparer.masked(one)).map(([path, leaf]) => `${path}=${render(leaf)}`);
  const others = peers.filter((one) => one[0] === fact[0] && comparer.shape(one) !== comparer.shape(fact)).map(shapesOf);
  const own = shapesOf(fact);
  const [nearest = []] = others.toSorted(
    (a, b) => b.filter((one) => own.includes(one)).length - a.filter((one) => own.includes(one)).length,
  );
  const leaves = leavesOf(comparer.masked(fact)).map(([path, leaf], at) => ({
    text: `${path === '' ? '' : `${path}=`}${render(leaf, shownId)}`,
    rank: others.length > 0 && !nearest.includes(own[at] ?? '') ? 0 : /<time|<random>|<id |null$/.test(own[at] ?? '') ? 2 : 1,
  }));
  const isName = (at: number): boolean => comparer.rules.names.some((path) => `${fact[0]}.${own[at]}` === `${path}=<random>`);
  const telling = leaves.filter(({ rank }, at) => rank < 2 || isName(at));
  const useful = telling.length > 0 ? telling : leaves;
  const text = `${fact[0]}: ${useful
    .sort((a, b) => a.rank - b.rank)
    .map((one) => one.text)
    .join(' ')}`;
  return text.length <= FACT_LENGTH_MAX ? text : `${text.slice(0, FACT_LENGTH_MAX - 3)}...`;
}

export function compare(
  trial: Trial,
  { problem, outcome, expected, withoutRejected, sources }: Objection,
  comparer: Comparer,
): readonly ComparedOutcome[] {
  const serial = new Map<string, Outcome>();
  for (const {
    serial: one,
    outcomes: [first],
  } of withoutRejected ?? expected) {
    if (first !== undefined && !serial.has(labelOf(one, trial))) serial.set(labelOf(one, trial), first);
  }
  const all = [...serial, [problem.label, outcome] as const];
  const showsBodies = problem.showsBodies === true;
  const isShown = ([source]: Fact): boolean =>
    sources?.includes(source) ?? (trialKindOf(trial).isRace || !comparer.rules.journals.includes(source));
  const facts = all.map(([, one]) => (showsBodies ? responseFacts(one.results) : comparer.compared(one.state).filter(isShown)));
  const common = facts.reduce((shared, own) => comparer.minus(shared, comparer.minus(shared, own)));
  const differing = facts.map((own) => comparer.minus(own, common));
  // Bodies may differ only in which values are equal.
  const varying = new Set(differing.flat().map(([source]) => source));
  const uncommon = showsBodies ? facts.map((own) => own.filter(([source]) => varying.size === 0 || varying.has(source))) : differing;
  // Reads mostly repeat what the stores have.
  const hasStored = uncommon.flat().some(([source]) => kindOf(source) !== 'read');
  const shown = uncommon.map((own) => own.filter(([source]) => !hasStored || kindOf(source) !== 'read'));
  const countIn = (own: readonly Fact[], fact: Fact): number => own.filter((one) => comparer.shape(one) === comparer.shape(fact)).length;
  return all.map(([label, { results }], at) => {
    const [own = [], whole = []] = [shown[at], facts[at]];
    // Of equal rows, an outcome shows how many it has in all.
    const alike = shown.flat().filter((fact) => !showsBodies && countIn(whole, fact) > 0);
    const listed = showsBodies ? own : [...new Map([...own, ...alike].map((fact) => [comparer.shape(fact), fact])).values()];
    const texts = listed
      .toSorted(([a], [b]) => Number(a > b) - Number(a < b))
      .map((fact) => {
        const count = showsBodies ? 1 : countIn(whole, fact);
        return `${count > 1 ? `${count} times ` : ''}${textOf(fact, shown.toSpliced(at, 1).flat(), comparer)}`;
      });
    const lacking = [...new Set(shown.flat().map(([source]) => source))].filter((source) => !listed.some(([one]) => one === source));
    const lines = [...texts, ...lacking.map(lackingText)];
    return {
      label,
      isWrong: at === all.length - 1,
      statuses: results.map(statusOf),
      facts: lines.length <= FACTS_MAX + 1 ? lines : [...lines.slice(0, FACTS_MAX), `and ${lines.length - FACTS_MAX} more`],
    };
  });
}

/** The message of a saved case, on one line. */
export function objectionText(trial: Trial, objection: Objection, comparer: Comparer): string {
  const subject = (trialKindOf(trial).isRace ? trial.sent : trial.sent.slice(0, 1)).map(({ name }) => name).join(' and ');
  const lines = compare(trial, objection, comparer).map(
    ({ label, statuses, facts }) => `${label}: ${[statuses.join(', '), ...facts].filter(Boolean).join('; ')}`,
  );
  return [`${subject} ${objection.problem.says}`, ...lines].join(' | ');
}
