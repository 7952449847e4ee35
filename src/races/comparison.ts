/** Puts a wrong outcome beside the serial ones, with only what differs between them. */
import { cut } from '../wire/cut-sql.js';
import { type Fact, factsIn, sourcesOf } from './facts.js';
import type { Comparer } from './judge/comparer.js';
import { type Masked, MASKED, render } from './judge/masked.js';
import { groupedBy, unique } from './judge/paths.js';
import { recordsOf } from './judge/rules.js';
import { statusOf } from './judge/statuses.js';
import { shownTime } from './judge/time-values.js';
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

const FACT_LENGTH_MAX = 110;
const FACTS_MAX = 4;
const ID_LENGTH = 9;
/** The order of the cells of a fact. */
const RANK = { differing: 0, plain: 1, generated: 2 };

/** For a source of which only other outcomes show something. */
function lackingText(source: string): string {
  const item = kindOf(source) === 'file' ? 'file' : storeKindOf(source)?.item;
  return `${source}: ${item === undefined ? 'none' : `no such ${item}`}`;
}

function labelOf(baseline: Trial, trial: Trial): string {
  const { sent } = baseline;
  const own = trialKindOf(trial).labelOf?.(baseline);
  if (own !== undefined) return own;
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

const shownId = (id: string): string => cut(id, ID_LENGTH);

/** The cells in which a fact has another time of day than a peer that is otherwise equal. */
function timesOf(fact: Fact, peers: readonly Fact[], comparer: Comparer): readonly string[] {
  const sameDay = peers.filter((peer) => comparer.formsOf(peer).shape === comparer.formsOf(fact).shape);
  const times = sameDay.flatMap((peer) => comparer.otherTimes(fact, peer));
  return unique(times.map((time) => `${time.path.slice(fact[0].length + 1)}=${shownTime(time)}`));
}

/** @param peers the facts of the other outcomes. What tells this one from them comes first. */
function textOf(fact: Fact, peers: readonly Fact[], comparer: Comparer): string {
  const [source] = fact;
  const cellsOf = (one: Fact): readonly { shape: string; text: string }[] =>
    leavesOf(comparer.formsOf(one).masked).map(([path, leaf]) => ({
      shape: `${path}=${render(leaf)}`,
      text: `${path && `${path}=`}${render(leaf, shownId)}`,
    }));
  const cells = cellsOf(fact);
  const others = factsIn(peers, source)
    .filter((peer) => !comparer.isAlike(peer, fact))
    .map((peer) => cellsOf(peer).map(({ shape }) => shape));
  const sharedWith = (shapes: readonly string[]): number => shapes.filter((one) => cells.some(({ shape }) => shape === one)).length;
  const [nearest] = others.toSorted((a, b) => sharedWith(b) - sharedWith(a));

  const rankOf = (shape: string): number => {
    if (nearest?.includes(shape) === false) return RANK.differing;
    return /<time|<random>|<id |null$/.test(shape) ? RANK.generated : RANK.plain;
  };
  const isName = (shape: string): boolean => comparer.rules.names.some((path) => `${source}.${shape}` === `${path}=<random>`);
  const telling = cells.filter(({ shape }) => rankOf(shape) !== RANK.generated || isName(shape));
  const shown = (telling.length > 0 ? telling : cells).toSorted((a, b) => rankOf(a.shape) - rankOf(b.shape));
  const text = `${source}: ${[...timesOf(fact, peers, comparer), ...shown.map((cell) => cell.text)].join(' ')}`;
  return cut(text, FACT_LENGTH_MAX);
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
  const texts = listed.toSorted(([a], [b]) => Number(a > b) - Number(a < b)).map((fact) => textOf(fact, peers, comparer));
  const withCounts = [...groupedBy(texts, String)].map(([text, { length }]) => (length > 1 ? `${length} times ${text}` : text));
  const lacking = sourcesOf(shown.flat()).filter((source) => !sourcesOf(listed).includes(source));
  const lines = [...(showsBodies ? texts : withCounts), ...lacking.map(lackingText)];
  return lines.length <= FACTS_MAX + 1 ? lines : [...lines.slice(0, FACTS_MAX), `and ${lines.length - FACTS_MAX} more`];
}

export function compare(trial: Trial, objection: Objection, comparer: Comparer): readonly ComparedOutcome[] {
  const { problem, outcome, expected, withoutRejected, sources } = objection;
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
  return [`${subject || 'two instances'} ${objection.problem.says}`, ...lines].join(' | ');
}
