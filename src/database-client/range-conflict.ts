/**
 * The keys with which a range read conflicts in FoundationDB 7.3 (`addConflictRange` in ReadYourWrites.actor.cpp). They lie between the keys that
 * its selectors name, and reach as far as its items. Keys that an offset has only stepped over may lie outside. Keys are strings of bytes here.
 */
const KEYS_END = '\xff';

export interface ReadBound {
  /** The key of the selector, or with `orEqual` the next possible one. */
  readonly anchor: string;
  readonly offset: number;
  /** The key that it has selected. */
  readonly found: string;
}

export interface FinishedRead {
  readonly begin: ReadBound;
  readonly end: ReadBound;
  readonly reverse: boolean;
  /** Whether it stopped at a limit. */
  readonly more: boolean;
  /** The keys of its first and last item, in the order of the result. */
  readonly first: string | undefined;
  readonly last: string | undefined;
}

const smaller = (a: string, b: string): string => (a < b ? a : b);
const larger = (a: string, b: string): string => (a < b ? b : a);

export function conflictOf({ begin, end, reverse, more, first, last }: FinishedRead): readonly [begin: string, end: string] {
  let low = smaller(begin.anchor, end.anchor);
  let high = larger(begin.anchor, end.anchor);

  // What lies beyond a limit cannot change the result.
  const isCut = more && begin.anchor < end.anchor;
  if (isCut && reverse && begin.offset <= 1) low = high;
  else if (begin.offset <= 0 && begin.found === '') low = '';
  if (isCut && !reverse && end.offset > 0) high = begin.anchor;
  else if (end.offset > 1 && end.found === KEYS_END) high = KEYS_END;

  if (first === undefined || last === undefined) return [low, high];
  return [smaller(low, reverse ? last : first), larger(high, `${reverse ? first : last}\0`)];
}
