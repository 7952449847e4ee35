/** Which requests probably race with themselves: those that write to what they have read without a lock. */
import { groupedBy } from '../../judge/paths.js';
import { consultedBy, type Message, type Result } from '../../observation.js';

interface Candidate {
  readonly route: string;
  readonly result: Result;
}

/** An insert ranks above an update, unless a unique index may catch the second one. */
function rankOf({ verb, isGuarded }: Message): number {
  if (verb !== 'insert') return 2;
  return isGuarded === true ? 1 : 3;
}

export function likelihoodOf({ result: { messages } }: Pick<Candidate, 'result'>): number {
  const lockAt = messages.findIndex(({ verb }) => verb === 'lock');
  const ranks = messages.map((message, at) => {
    const unlocked = consultedBy(messages.slice(0, lockAt === -1 ? at : Math.min(at, lockAt)));
    return [...message.writes].some((source) => unlocked.has(source)) ? rankOf(message) : 0;
  });
  return Math.max(0, ...ranks);
}

/** A finding is named after the first request of its route, so that one stands for the others. */
export function likeliestOfEachRoute<T extends Candidate>(candidates: readonly T[]): readonly T[] {
  const routes = [...groupedBy(candidates, ({ route }) => route).values()];
  const ranked = routes.map((some) => ({ first: some[0], likelihood: Math.max(...some.map(likelihoodOf)) }));
  return ranked.sort((a, b) => b.likelihood - a.likelihood).map(({ first }) => first);
}
