/**
 * The score of stories. The failure of a killed mutant is shrunk as `run` shrinks it. The mutant is then on only for its first executions, and bisection finds a number of them that fails while one less passes.
 * That execution decides the run, and the story either shows its step or does not.
 */
import type { StoryScore } from './deciding-step.js';
import { limitsFor, type Outcome } from './hunt.js';
import type { RunSeed, SeedOrder, SeedResult } from './seed-runner.js';

export interface Story extends StoryScore {
  readonly outcome: Outcome;
}

const RERUNS_MS_MAX = 60_000;

/** Undefined if a run hangs or its thread dies, which leaves no trace to tell. */
async function scored(ofSeed: SeedOrder, run: RunSeed): Promise<StoryScore | undefined> {
  const failing = await run(ofSeed);
  if (failing.failed.length === 0 || failing.executions === undefined) return undefined;
  const withReruns = { msMax: (ofSeed.msMax ?? 0) + RERUNS_MS_MAX };
  const { smaller } = await run({ ...ofSeed, ...withReruns, shrinks: true });
  const order = { ...ofSeed, case: smaller };
  const whole = smaller === undefined ? failing : await run(order);
  if (whole.failed.length === 0 || whole.executions === undefined) return undefined;
  let [passes, fails] = [0, whole.executions];
  // Most mutants decide their run in one of their first executions.
  for (let next = 1; passes + 1 < fails; next = Math.min(2 * passes || 1, (passes + fails) >> 1)) {
    const { failed, executions } = await run({ ...order, executionsMax: next });
    if (executions === undefined) return undefined;
    if (failed.length > 0) fails = next;
    else passes = next;
  }
  return (await run({ ...order, ...withReruns, executionsMax: fails, tells: true })).story;
}

export interface Telling {
  /** The number of a mutant is its place here. */
  readonly outcomes: readonly Outcome[];
  readonly storm: readonly SeedResult[];
  readonly count: number;
  readonly run: RunSeed;
  readonly progress: (step: string, done: number, all: number) => void;
}

/** Of the first killed mutants, in the order of the draw. */
export async function scoreStories({ outcomes, storm, count, run, progress }: Telling): Promise<readonly Story[]> {
  const stories: Story[] = [];
  for (const [nth, outcome] of outcomes.entries()) {
    const unchanged = storm.find(({ seed }) => seed === outcome.killedBy?.seed);
    if (unchanged === undefined || stories.length === count) continue;
    const score = await scored({ seed: unchanged.seed, mutants: [nth], ...limitsFor(unchanged) }, run);
    if (score !== undefined) stories.push({ ...score, outcome });
    progress('stories', stories.length, count);
  }
  return stories;
}
