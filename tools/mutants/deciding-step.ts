/** Whether the story of a failure shows the step at which a mutant has decided its run. It runs in the thread of the seeds. */
import { IMPORTANCE, importanceOf } from '../../reports/story/importance.js';
import type { StoryLine } from '../../reports/story/story.js';
import type { Run } from '../../src/core/run.js';
import { canonical, type TraceEvent } from '../../src/core/trace.js';

export interface Recorded {
  readonly run: Run;
  readonly trace: readonly TraceEvent[];
  /** The indices of the events of the kernel's step in which the mutant was on for the last time. */
  readonly lastStep: readonly number[];
}

export interface StoryScore {
  readonly isInStory: boolean;
  /** What a reader gets without any selection. */
  readonly isInLastLines: boolean;
  readonly lines: number;
  readonly check: string;
}

const LAST_LINES = 15;

const keyOf = (event: TraceEvent | undefined): string | undefined => event && canonical([event.at, event.node, event.body]);

/** The events of the deciding step, and the first one that differs from the run in which the mutant is on once less. */
export function decidingEvents(failing: Recorded, passing: readonly TraceEvent[]): ReadonlySet<number> {
  const differs = failing.trace.findIndex((event, at) => keyOf(event) !== keyOf(passing[at]));
  return new Set([...failing.lastStep, differs]);
}

export function scoreOf({ run, trace }: Recorded, lines: readonly StoryLine[], deciding: ReadonlySet<number>): StoryScore {
  const [violation] = run.violations;
  const end = violation?.event ?? trace.length;
  const last = trace.filter((event) => event.index === end || (event.index < end && importanceOf(event) >= IMPORTANCE.filling));
  const shows = (some: readonly { readonly index: number }[]): boolean => some.some(({ index }) => deciding.has(index));
  return {
    isInStory: shows(lines),
    isInLastLines: shows(last.slice(-LAST_LINES)),
    lines: lines.length,
    check: violation?.invariant ?? run.verdict,
  };
}
