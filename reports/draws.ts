/** The values of `sim.draw`. A failure may depend on nothing else, so a report has them even if its story does not. */
import type { TraceEvent } from '../src/core/trace.js';
import { plainWords } from './plain-events.js';
import type { Story } from './story/story.js';
import { counted } from './text.js';

const DRAWS_MAX = 10;

/** One sentence for each value that the story lacks, such as `draws ["grow"]  (a.test.js:7)`. Of too many, the latest. */
export function drawSentences(story: Story | undefined, trace: readonly TraceEvent[]): readonly string[] {
  const told = new Set(story?.lines.map(({ index }) => index));
  const draws = trace.filter(({ body, index }) => body.type === 'drawn' && !told.has(index));
  const sentences = draws
    .slice(-DRAWS_MAX)
    .map((event) => `${plainWords(event)}${event.source === undefined ? '' : `  (${event.source})`}`);
  return draws.length <= DRAWS_MAX ? sentences : [`${counted(draws.length - DRAWS_MAX, 'earlier value')}, and then:`, ...sentences];
}
