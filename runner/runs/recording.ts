/** What a run that is recorded for a report adds to its events: their lines in the user's code, their requests, and their descriptions. */
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Scenario } from '../../src/core/scenario.js';
import { toEach, type TraceEvent } from '../../src/core/trace.js';
import { keptSource } from '../../src/sim/event-sources.js';
import type { SimulateOptions, Tracking } from '../../src/sim/simulate-options.js';
import { requestOf } from '../../src/simulation/event-stacks.js';
import { CallOrigins, type Origin } from './call-origins.js';
import { type Described, describerOf } from './describer.js';
import { emittingLine } from './source-lines.js';

/** The world does these to a process, whatever code of it ran last. */
const WITHOUT_ORIGIN: ReadonlySet<string> = new Set(['boot', 'exit', 'stop', 'pause', 'resume', 'clock', 'fault', 'connection', 'handle']);

function place(event: TraceEvent, line: string | undefined, origin?: Origin): void {
  if (line !== undefined) event.source = line;
  if (origin?.request !== undefined) event.within = origin.request;
}

function recordSource(event: TraceEvent, calls: CallOrigins | undefined): void {
  const { node, body, index } = event;
  if (node === '' || body.type === 'deliver') return;
  if (body.type === 'send') {
    const write = 'port' in body ? calls?.lastWrite : undefined;
    if (write !== undefined) calls?.sent.set(index, write);
    return place(event, write?.origin?.line, write?.origin);
  }
  // The cause of a statement or a command is the write that brought it, or an earlier event that this write caused.
  const arrived = calls?.sent.get(requestOf(body) ?? event.cause);
  if (arrived !== undefined) calls?.sent.set(index, arrived);
  if (requestOf(body) !== undefined || (body.type === 'handle' && arrived !== undefined && calls?.isParsingHttp === false))
    return place(event, arrived?.origin?.line, arrived?.origin);
  const origin = WITHOUT_ORIGIN.has(body.type) ? undefined : calls?.here();
  place(event, keptSource(body) ?? emittingLine(event) ?? origin?.line, origin);
  if (body.type === 'handle') calls?.handles(node, index);
}

/** Options for one run. */
export function recordingOf(
  scenario: Described & Pick<Scenario, 'environment'>,
  { events }: Pick<Catalogue, 'events'> = {},
): Pick<SimulateOptions, 'recorder'> & Tracking {
  const calls = scenario.environment === undefined ? undefined : new CallOrigins();
  return { recorder: toEach([(event) => recordSource(event, calls), describerOf(scenario, events)]), ...(calls && { calls }) };
}
