/** Suggests names that are similar to a wrong one. */
import { distance } from 'fastest-levenshtein';

const SUGGESTIONS_MAX = 3;

/** Up to three similar names, quoted and joined by `or`. Empty if no name is similar. */
export function nearest(wrong: string, names: readonly string[]): string {
  // The last part of an id is compared too: `loss` is similar to `network/loss`.
  const far = (name: string): number => Math.min(distance(wrong, name), distance(wrong, name.slice(name.lastIndexOf('/') + 1)));
  const bound = Math.max(2, Math.ceil(wrong.length / 4));
  const near = names.filter((name) => far(name) <= bound).sort((a, b) => far(a) - far(b) || (a < b ? -1 : 1));
  return near
    .slice(0, SUGGESTIONS_MAX)
    .map((name) => `'${name}'`)
    .join(' or ');
}
