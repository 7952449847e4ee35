/** What the racing requests did, in its order: read from the trace of a recorded run. */
import { plainWords } from '../../../reports/plain-events.js';
import type { RaceStep } from '../../../reports/races-report.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { RacesEvent } from '../../../src/races/play.js';

/** Servers name the client in their sentences. A step has the request in its place. */
const OF_A_SERVER = /^runs an? (?:statement|command) of [^:]*: /;
const WAITS = /^makes [^:]* wait for [^:]*: /;
const OF_THE_APP: ReadonlySet<string> = new Set(['request', 'request.failed', 'disk']);

export function stepsOf(trace: readonly TraceEvent[]): readonly RaceStep[] {
  const steps: RaceStep[] = [];
  /** Requests that are on their way to the app. */
  const sent: string[] = [];
  /** By the index of the event in which the app got them. */
  const requests = new Map<number, string>();
  const counts = new Map<string, number>();
  for (const event of trace.slice(
    Math.max(
      0,
      trace.findIndex(({ body }) => body.type === 'races.send'),
    ),
  )) {
    const { body, within, source, index } = event;
    const own = body as RacesEvent;
    const request = requests.get(within ?? -1);
    const add = (name: string, text: string): void =>
      void steps.push({ request: name, text, ...(source === undefined || name === '' ? {} : { source }) });
    if (own.type === 'races.send') {
      const nth = (counts.get(own.name) ?? 0) + 1;
      counts.set(own.name, nth);
      sent.push(own.isRetry ? 'retry' : nth === 1 ? own.name : `${own.name} #${nth}`);
    } else if (own.type === 'races.end') sent.length = 0;
    else if (body.type === 'handle' && 'from' in body && body.from === 'test') {
      const name = sent.shift();
      if (name !== undefined) requests.set(index, name);
    } else if (body.type === 'kill') add('', `${event.node} is killed`);
    else if (request === undefined) continue;
    else if (body.type === 'postgres.wait') add(request, plainWords(event).replace(WAITS, 'waits for a lock: '));
    else if (OF_THE_APP.has(body.type)) add(request, plainWords(event));
    else if (body.type === 'handle' && OF_A_SERVER.test(plainWords(event))) add(request, plainWords(event).replace(OF_A_SERVER, ''));
  }
  return steps;
}
