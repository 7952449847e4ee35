/** Finds the counters that give out ids, by letting them jump. A killed request may use an id up, as with a sequence. */
import { type Fact, sourcesOf } from '../../../src/races/facts.js';
import { changesBetween, isAppended } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { withLearned } from '../../../src/races/judge/learning.js';
import { statusOf } from '../../../src/races/judge/statuses.js';
import { consultedBy, type Observation, type Outcome } from '../../../src/races/observation.js';
import { isRead } from '../../../src/races/sources.js';
import { serialOf } from '../../../src/races/trial.js';
import { hasSeveralCommits } from './rejections.js';
import type { Alone, Studying } from './studying.js';

function countersIn(state: readonly Fact[]): ReadonlyMap<string, { readonly source: string; readonly value: number }> {
  return new Map(
    state.flatMap(([source, , traits]) => Object.entries(traits?.counters ?? {}).map(([name, value]) => [name, { source, value }])),
  );
}

/** Whether the jump changes what the request adds, and nothing else. A count of seats may name keys too, but a request fails if it jumps. */
async function givesIds(
  studying: Studying,
  counter: string,
  source: string,
  { request: { name }, state }: Alone,
  plain: Comparer,
): Promise<boolean> {
  const twice = await Promise.all([0, 1].map((nth) => studying.serial([name, name], { nth })));
  const [usual] = twice as [Observation];
  const { observation: jumped } = await studying.run(serialOf([name, name]), { habits: { counters: [counter] } });
  const courseOf = ({ results }: Outcome): string => JSON.stringify(results.map((result) => [statusOf(result), result.messages.length]));
  if (jumped === undefined || courseOf(jumped) !== courseOf(usual)) return false;

  const comparer = new Comparer(withLearned(plain.rules, [twice]));
  const isElsewhere = (one: string): boolean => one !== source && !isRead(one);
  const moved = sourcesOf(comparer.minus(usual.state, jumped.state)).filter(isElsewhere);
  // A copy of a count is overwritten, while each id adds something.
  return changesBetween(state, usual.state, comparer).some((change) => isAppended(change) && moved.includes(change.source));
}

export async function countersOf(
  studying: Studying,
  requests: readonly Alone[],
  base: readonly Fact[],
  plain: Comparer,
): Promise<readonly string[]> {
  const before = countersIn(base);
  // What a request reads is a quantity.
  const consulted = consultedBy(requests.flatMap(({ result }) => result.messages));
  const found = new Set<string>();
  for (const one of requests) {
    for (const [counter, { source, value }] of countersIn(one.state)) {
      const isCandidate = value === (before.get(counter)?.value ?? 0) + 1 && !consulted.has(source) && hasSeveralCommits(one.result);
      if (isCandidate && !found.has(counter) && (await givesIds(studying, counter, source, one, plain))) found.add(counter);
    }
  }
  return [...found].sort();
}
