/** Caveats as sentences. Those that differ only in one part of their id, such as a host, share a sentence. */
import type { Caveat } from '../src/core/run.js';
import { counted } from './text.js';

type Counted = Caveat & { readonly runs?: number };

/** The part of its id that `other` has in place of one of `first`, if their texts differ in nothing else either. */
function subjectOf(other: Caveat, first: Caveat): string | undefined {
  const [ours = [], theirs = []] = [first, other].map(({ id }) => id.split('/'));
  const at = ours.findIndex((part, nth) => part !== theirs[nth]);
  const [own, subject] = [ours[at], theirs[at]];
  if (at < 1 || own === undefined || subject === undefined || ours.with(at, subject).join('/') !== other.id) return undefined;
  // Further back in an id, it could be the message of an error.
  if (at > 1 && !first.text.includes(`'${own}'`)) return undefined;
  // A short name may also occur within other words.
  const pattern = first.text
    .split(own)
    .map((part) => RegExp.escape(part))
    .join(`(?:${RegExp.escape(own)}|${RegExp.escape(subject)})`);
  return new RegExp(`^${pattern}$`).test(other.text) ? subject : undefined;
}

/** The first caveat of each kind, whose text also names the subjects of the others. */
export function joinedCaveats<One extends Counted>(caveats: readonly One[] = []): readonly One[] {
  const kinds: { readonly first: One; readonly others: string[] }[] = [];
  for (const caveat of caveats) {
    const kind = kinds.find(({ first }) => subjectOf(caveat, first) !== undefined);
    const runs = caveat.runs === undefined || caveat.runs === kind?.first.runs ? '' : ` (${counted(caveat.runs, 'run')})`;
    if (kind === undefined) kinds.push({ first: caveat, others: [] });
    else kind.others.push(`'${subjectOf(caveat, kind.first)}'${runs}`);
  }
  return kinds.map(({ first, others }) =>
    others.length === 0 ? first : { ...first, text: `${first.text} Likewise for ${others.join(', ')}.` },
  );
}
