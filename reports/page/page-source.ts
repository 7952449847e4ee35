/**
 * The text that a page carries in compressed form: its facts, and the events of the run. It is made here for the command, and in the page
 * itself when the reader simulates the case again.
 */
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import { mapStrings } from '../../src/core/values.js';
import { maskedData } from '../credentials.js';
import { EventTable, encodeEvents } from './event-table.js';
import { factsOf, type Failure } from './failure-facts.js';
import type { PageFacts } from './page-facts.js';

/** The values of events are masked already, but not the names of their fields and hosts. */
const maskedLine = (line: string): string =>
  withoutSecrets(line) === line ? line : JSON.stringify(mapStrings(JSON.parse(line), (text) => withoutSecrets(text)));

/** Lines: the facts, and then the events. */
export const pageSource = (failure: Failure): string =>
  [JSON.stringify(maskedData(factsOf(failure))), ...encodeEvents(failure.trace).map(maskedLine)].join('\n');

export interface OpenedPage {
  readonly facts: PageFacts;
  readonly events: EventTable;
}

export function openSource(source: string): OpenedPage {
  const end = source.indexOf('\n');
  return { facts: JSON.parse(source.slice(0, end)) as PageFacts, events: new EventTable(source.slice(end + 1).split('\n')) };
}
