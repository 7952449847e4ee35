/** Explains a failure from its record and trace. `story/` selects the events. */
import type { Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import type { Explanation } from './explanation.js';
import { headlineOf } from './headline.js';
import { type Reruns, tell } from './story/tell.js';

export function explain(run: Run, trace: readonly TraceEvent[], reruns?: Reruns): Explanation {
  const headline = headlineOf(run);
  if (trace.length === 0) return { headline, events: [], related: [] };
  const { story, related } = tell(run, trace, reruns);
  const events = story.lines.map(({ index }) => index).filter(Number.isInteger);
  return { headline, events, related: [...new Set([...events, ...related])].sort((a, b) => a - b), story };
}
