/** The hosts of a run as lanes of the diagram. */

/** Kelpie's own scenarios name clients `c1`, `c2` and servers `n1`, `n2`. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^c\d+$/, 'client'],
  [/^observer$/, 'checks the result'],
  [/^n\d+$/, 'server'],
  [/^$/, 'faults and phases'],
];

export const kindOf = (host: string): string => KINDS.find(([names]) => names.test(host))?.[1] ?? '';

const rankOf = (host: string): number => {
  const rank = KINDS.findIndex(([names]) => names.test(host));
  // Hosts of a user's own system keep their order, before the world.
  return rank === -1 ? 2 : rank;
};

/** Clients first, then servers, the world last; `n2` before `n10`. */
export const inOrder = (hosts: readonly string[]): readonly string[] =>
  [...new Set(hosts)].sort((a, b) => rankOf(a) - rankOf(b) || (kindOf(a) === '' ? 0 : a.length - b.length || (a < b ? -1 : 1)));
