/** The text that a page carries in compressed form: its facts, and the events of the run. */
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import { mapStrings } from '../../src/core/values.js';
import { encodeEvents } from './event-columns.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { PageFacts } from './page-facts.js';

/** The values of events are masked already, but not the names of their fields and hosts. */
const maskedLine = (line: string): string =>
  withoutSecrets(line) === line ? line : JSON.stringify(mapStrings(JSON.parse(line), (text) => withoutSecrets(text)));

/** Lines: the facts, and then the events. */
export const pageSource = (facts: PageFacts, trace: readonly TraceEvent[]): string =>
  [JSON.stringify(facts), ...encodeEvents(trace).map(maskedLine)].join('\n');
