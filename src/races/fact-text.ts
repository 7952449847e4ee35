/** One row, key or file as a line of a report. The cells that tell it from the other outcomes come first, and are the last to be cut. */
import { cut } from '../wire/cut-sql.js';
import { type Fact, factsIn } from './facts.js';
import type { Comparer } from './judge/comparer.js';
import { type Masked, MASKED, render } from './judge/masked.js';
import { isWithin, unique } from './judge/paths.js';
import { shownTime } from './judge/time-values.js';

const LENGTH_MAX = 110;
/** Of a line that has only cells that differ. */
const DIFFERING_LENGTH_MAX = 220;
const VALUE_LENGTH_MAX = 50;
/** Characters of a long value before the first that differs. */
const CONTEXT_LENGTH = 15;
/** Beside those that differ, so many cells of a long row say which row it is. */
const OTHER_CELLS_MAX = 2;
const ID_LENGTH = 9;
const GAP = '...';

interface Cell {
  readonly path: string;
  /** With its path. Equal for cells that differ only in their ids. */
  readonly shape: string;
  readonly value: string;
}

const shownId = (id: string): string => cut(id, ID_LENGTH);

function leavesOf(value: Masked, path = ''): readonly (readonly [path: string, leaf: Masked])[] {
  if (typeof value === 'string') return [[path, value]];
  if ('items' in value) return value.items.length === 0 ? [[path, '[]']] : value.items.flatMap((item) => leavesOf(item, `${path}[]`));
  const isName = /^(?:key|path)$/.test(path) && value.fields.every(([key]) => /^"\d+"$/.test(key));
  if (isName && value.fields.length === 0) return [];
  if (isName) return [[path, value.fields.map(([, part]) => render(part, shownId).replaceAll('"', '')).join(path === 'key' ? ':' : '/')]];
  return value.fields.flatMap(([key, field]) => leavesOf(field, `${path}${path === '' ? '' : '.'}${render(key).replaceAll('"', '')}`));
}

const cellsOf = (fact: Fact, comparer: Comparer): readonly Cell[] =>
  leavesOf(comparer.formsOf(fact).masked).map(([path, leaf]) => ({ path, shape: `${path}=${render(leaf)}`, value: render(leaf, shownId) }));

const isCompared = ({ value }: Cell): boolean => value !== MASKED;
const isGenerated = ({ shape }: Cell): boolean => /<time|<random>|<id |null$/.test(shape);
const cellText = ({ path, value }: Cell): string => `${path && `${path}=`}${value}`;

/** The cells that are left when each of the others takes an equal one. */
function minus(cells: readonly Cell[], others: readonly Cell[]): readonly Cell[] {
  const counts = new Map<string, number>();
  for (const { shape } of others) counts.set(shape, (counts.get(shape) ?? 0) + 1);
  return cells.filter((cell) => {
    const left = counts.get(cell.shape) ?? 0;
    counts.set(cell.shape, left - 1);
    return left <= 0 && isCompared(cell);
  });
}

/** The cells in which a fact has another time of day than a peer that is otherwise equal. */
function timesOf(fact: Fact, peers: readonly Fact[], comparer: Comparer): readonly string[] {
  const sameDay = peers.filter((peer) => comparer.formsOf(peer).shape === comparer.formsOf(fact).shape);
  const times = sameDay.flatMap((peer) => comparer.otherTimes(fact, peer));
  return unique(times.map((time) => `${time.path.slice(fact[0].length + 1)}=${shownTime(time)}`));
}

/** What only the peer has: the outermost field that is absent here, or the items that a list lacks. */
function lackingIn(cells: readonly Cell[], peer: readonly Cell[]): readonly string[] {
  const changed = minus(cells, peer);
  // With nothing in common, the peer is another item.
  if (changed.length === cells.length) return [];
  const has = (above: string): boolean => cells.some(({ path }) => isWithin(path, above));
  const texts = minus(peer, cells).flatMap(({ path, value }) => {
    // Another value in its place says enough.
    if (path === '' || changed.some((own) => isWithin(path, own.path) || isWithin(own.path, path))) return [];
    const fields = [...path.matchAll(/\.|$/g)].map(({ index }) => path.slice(0, index));
    const absent = fields.find((field) => !has(field));
    if (absent !== undefined) return [`${absent}=(missing)`];
    return path.includes('[]') ? [`${path} lacks ${cut(value, VALUE_LENGTH_MAX)}`] : [];
  });
  return [...new Set(texts)];
}

/** A long value begins shortly before the place where it differs from that of the peer. */
function shortened(cell: Cell, peer: readonly Cell[]): Cell {
  const { path, value } = cell;
  if (value.length <= VALUE_LENGTH_MAX) return cell;
  const theirs = peer.find((one) => one.path === path)?.value ?? '';
  const differsAt = theirs === value ? 0 : value.split('').findIndex((character, at) => character !== theirs[at]);
  const rest = differsAt < VALUE_LENGTH_MAX - CONTEXT_LENGTH ? value : GAP + value.slice(differsAt - CONTEXT_LENGTH);
  return { ...cell, value: cut(rest, VALUE_LENGTH_MAX) };
}

/** The first texts that fit into the length, and at least so many. */
function fitting(texts: readonly string[], length: number, least: number): readonly string[] {
  let used = 0;
  return texts.filter((text, at) => (used += text.length + 1) <= length || at < least);
}

/** @param peers the facts of the other outcomes */
export function factText(fact: Fact, peers: readonly Fact[], comparer: Comparer): string {
  const [source] = fact;
  const cells = cellsOf(fact, comparer);
  const [nearest = cells] = factsIn(peers, source)
    .filter((peer) => !comparer.isAlike(peer, fact))
    .map((peer) => cellsOf(peer, comparer))
    .toSorted((a, b) => minus(cells, a).length - minus(cells, b).length || minus(a, cells).length - minus(b, cells).length);

  const changed = minus(cells, nearest);
  const times = timesOf(fact, peers, comparer);
  const lacking = lackingIn(cells, nearest);
  const same = cells.filter((cell) => isCompared(cell) && !changed.includes(cell) && `file /${cell.value}` !== source);
  const names = same.filter(({ shape }) => comparer.rules.names.some((path) => `${source}.${shape}` === `${path}=<random>`));
  const telling = [...same.filter((cell) => !isGenerated(cell)), ...names];
  const others = telling.length + changed.length > 0 ? telling : same;

  const whole = `${source}: ${[...times, ...changed.map(cellText), ...lacking, ...others.map(cellText)].join(' ')}`;
  if (whole.length <= LENGTH_MAX) return whole;
  const shortText = (cell: Cell): string => cellText(shortened(cell, nearest));
  const differing = [...times, ...changed.map(shortText), ...lacking];
  const first = fitting(differing, DIFFERING_LENGTH_MAX - source.length, 1);
  const beside = others.slice(0, differing.length === 0 ? undefined : OTHER_CELLS_MAX).map(shortText);
  const shown = fitting([...first, ...beside], LENGTH_MAX - source.length - GAP.length, Math.max(1, first.length));
  return `${source}: ${[...shown, ...(shown.length < differing.length + others.length ? [GAP] : [])].join(' ')}`;
}
