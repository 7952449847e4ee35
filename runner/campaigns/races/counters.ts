/** Finds the Redis counters that give out ids. A killed request may use one up, as with a sequence. */
import type { Fact } from '../../../src/races/facts.js';
import { statusOf } from '../../../src/races/judge/statuses.js';
import type { Result } from '../../../src/races/observation.js';
import { partsOf } from '../../../src/races/sources.js';
import { serialOf } from '../../../src/races/trial.js';
import { keysOfCommand, underscored } from './key-roles.js';
import type { Alone, Studying } from './studying.js';

const GIVES_IDS = /(?:^|[:_.-])(?:ids?|seq|sequence|next[_-]?\w*)$/i;

/** Whether the request writes a key that has the counter's value in its name. */
function namesKey(counter: string, result: Result | undefined, state: readonly Fact[]): boolean {
  const facts = state.map(([, fact]) => fact as { readonly key?: unknown; readonly value?: unknown } | null);
  const value = facts.find((fact) => JSON.stringify(fact?.key) === JSON.stringify(partsOf(counter)))?.value;
  const written = result?.messages.flatMap(({ isWrite, keys }) => (isWrite ? keys : [])) ?? [];
  return written.some((key) => key.split(/\D+/).includes(String(value)));
}

/** A count of seats may name keys too, but a request fails if that count jumps. */
async function isUsedForIds(studying: Studying, counter: string, { request: { name }, result, state }: Alone): Promise<boolean> {
  if (!namesKey(counter, result, state)) return false;
  const twice = await studying.serial([name, name]);
  if (!namesKey(counter, twice.results[1], twice.state)) return false;
  const { observation } = await studying.run(serialOf([name]), 0, { counters: [counter] });
  const [jumped] = observation?.results ?? [];
  return statusOf(jumped) === statusOf(result) && jumped?.messages.length === result.messages.length;
}

export async function countersOf(studying: Studying, requests: readonly Alone[]): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const one of requests) {
    for (const key of keysOfCommand('incr', one.result.messages))
      if (GIVES_IDS.test(underscored(key)) || (await isUsedForIds(studying, key, one))) found.add(key);
  }
  return [...found].sort();
}
