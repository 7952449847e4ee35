/** What a request sends, and no trial can compare. The search is then undecided, unless the description lists that in `ignore`. */
import type { Caveat } from '../../../src/core/run.js';
import { type Fact, factsIn } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { leavesIn, matcherOf, unique } from '../../../src/races/judge/paths.js';
import { callSource } from '../../../src/races/sources.js';
import { pollSource } from '../../../src/races/tolerances/polls.js';
import type { Alone, Idle } from './studying.js';

export interface Uncompared {
  /** As `ignore` would name it. */
  readonly what: string;
  readonly caveat: Caveat;
}

const pathsIn = (facts: readonly Fact[]): ReadonlySet<string> =>
  new Set(leavesIn(facts.map(([, value]) => ['', value])).map(({ path }) => path));

/** The sources in which its calls look like polls, or in which the polls carry its data, as those of a buffer that is flushed at intervals. */
function hiddenInPolls({ result, state }: Alone, { polls = [] }: Habits, { survey }: Idle): readonly string[] {
  const hidesWork = (source: string): boolean => {
    const fields = pathsIn(factsIn(state, pollSource(source)));
    const sends = result.messages.some(({ signature, writes }) => writes.has(source) || callSource(signature) === source);
    return (sends && factsIn(state, source).length === 0) || !fields.isSubsetOf(pathsIn(factsIn(survey.states.flat(), source)));
  };
  return polls.map(({ source }) => source).filter(hidesWork);
}

export function uncomparedOf(alone: Alone, habits: Habits, idle: Idle): readonly Uncompared[] {
  const isIgnored = matcherOf(idle.survey.options.ignore);
  const entriesOf = (all: readonly string[], why: string): readonly Uncompared[] =>
    all
      .filter((what) => !isIgnored(what))
      .map((what) => ({
        what,
        caveat: {
          id: `races/uncompared/${what}`,
          text: `'${what}' of ${alone.request.name} cannot be compared, because ${why}. Check it in a simulation, and add it to 'ignore'.`,
        },
      }));
  const unseen = alone.result.messages.filter(({ leavesNoState }) => leavesNoState === true).map(({ text }) => text);
  return [
    ...entriesOf(hiddenInPolls(alone, habits, idle), 'it looks like what the service sends without any request'),
    ...entriesOf(unique(unseen), 'it is no HTTP/1 request or mail, and no store keeps it'),
  ];
}
