/** What the racing requests did, in its order: read from the trace of a recorded run. */
import { plainWords, shownText } from '../../../reports/plain-events.js';
import type { RaceStep } from '../../../reports/races/races-report.js';
import { isLockWait } from '../../../src/core/observed.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { shortName } from '../../../src/races/derived-requests.js';
import type { RacesEvent } from '../../../src/races/service/stage.js';
import { isCall } from '../../../src/races/sources.js';
import { storeKindOf } from '../../../src/races/stores/lookup.js';

/** Statements and commands as a server got them, and the calls of the app. */
function textOf(event: TraceEvent): string | undefined {
  const { body, observed: { request, statement = request, result = '', headers } = {} } = event;
  // The requests of the trial are not the work of the app.
  if (event.node === 'test') return undefined;
  if (body.type === 'request.failed') return plainWords(event);
  if (body.type === 'request' && 'to' in body && 'body' in body) {
    // What is observed has more detail, but may be missing or belong to another call if a held one is overtaken.
    const own = String(body.body);
    return shownText(`calls ${String(body.to)}: ${request?.startsWith(own) === true ? request : own}`);
  }
  if (request === undefined || request === '') return undefined;
  if (isLockWait(body.type)) return shownText(`waits for a lock: ${statement}`);
  const isEcho = result === '' || result.toLowerCase() === request.toLowerCase().split(' ')[0];
  return body.type === 'handle' && headers === undefined ? shownText(isEcho ? `${statement}` : `${statement} -> ${result}`) : undefined;
}

type Origin = { readonly within?: number | undefined; readonly source?: string | undefined };

/** What polling gets while there is no work. */
const FINDS_NOTHING = / -> (?:(?:SELECT|UPDATE|DELETE) 0|0 (?:rows|documents)(?: \w+)?|nil|\[\])$/;

/** Whether the text of a step names this table, key or called host. */
export function concerns(text: string, source: string): boolean {
  if (isCall(source)) return text.startsWith(`calls ${source.split(/[ /]/)[2]}:`);
  return storeKindOf(source)?.isNamedIn(text, source) === true;
}

/** A file is read in parts. The later ones matter only if another request has changed that file in place. */
function goesOnReading(steps: readonly RaceStep[], request: string | undefined, text: string): boolean {
  const lastAt = steps.findLastIndex((step) => step.request === request);
  const file = text.slice(text.indexOf(' '));
  return steps[lastAt]?.text === text && !steps.slice(lastAt).some((step) => step.text !== text && step.text.endsWith(file));
}

/** The part of a trace before the client sends its request again. */
export function beforeRetry(trace: readonly TraceEvent[]): readonly TraceEvent[] {
  const at = trace.findIndex(({ body }) => body.type === 'races.send' && 'isRetry' in body && body.isRetry === true);
  return at === -1 ? trace : trace.slice(0, at);
}

/** @param sources where the state is wrong. What jobs and timers do there is shown too. */
export function stepsOf(trace: readonly TraceEvent[], sources: readonly string[] = []): readonly RaceStep[] {
  const steps: RaceStep[] = [];
  /** Requests that are on their way to the app. */
  const sent: string[] = [];
  /** By the index of the event in which the app got them. */
  const requests = new Map<number, string>();
  const counts = new Map<string, number>();
  /** What servers got outside the race: in the setup, or in the background. */
  const routine = new Set<string | undefined>();
  /** By transaction: the request of its earlier statements. */
  const owners = new Map<string, number | undefined>();
  let open = 0;
  let isRacing = false;
  let watched: Extract<RacesEvent, { type: 'races.watch' }> | undefined;
  let app: string | undefined;
  const numbered = (name: string): string => {
    const nth = (counts.get(name) ?? 0) + 1;
    counts.set(name, nth);
    return nth === 1 ? name : `${name} #${nth}`;
  };
  const add = (text: string | undefined, { within, source }: Origin, otherwise?: string): void => {
    const request = requests.get(within ?? -1) ?? otherwise;
    if (request !== undefined && text !== undefined) steps.push({ request, text, ...(source === undefined ? {} : { source }) });
  };
  for (const event of trace) {
    const { body, index, observed } = event;
    const own = body as RacesEvent;
    if (own.type === 'races.send' || own.type === 'races.end') isRacing = own.type === 'races.send';
    if (own.type === 'races.watch' || own.type === 'races.end') watched = own.type === 'races.watch' ? own : undefined;
    if (own.type === 'races.send') sent.push(own.isRetry ? 'retry' : numbered(shortName(own.name)));
    else if (own.type === 'races.disturb') steps.push({ request: '', text: own.text });
    else if (own.type === 'races.breach') steps.push({ request: '', text: `the rule '${own.rule}' is broken` });
    else if (isRacing && body.type === 'stop') steps.push({ request: '', text: `${event.node} gets SIGTERM` });
    else if ((isRacing || watched !== undefined) && (body.type === 'exit' || body.type === 'crash'))
      steps.push({ request: '', text: `${event.node} ${plainWords(event)}` });
    else if (own.type === 'races.end') sent.length = 0;
    else if (body.type === 'kill') {
      open = 0;
      steps.push({ request: '', text: `${event.node} is killed` });
    } else if (body.type === 'handle' && 'from' in body && body.from === 'test' && sent.length > 0) {
      requests.set(index, sent.shift() ?? '');
      open++;
      app = event.node;
      add('arrives', { within: index });
    } else if (isRacing && body.type === 'handle' && event.node === app && observed?.headers !== undefined) {
      requests.set(index, numbered('webhook'));
      add(shownText(`${observed.request} -> ${observed.result?.split(' ')[0] ?? 'no response'}`), { within: index });
    } else if (body.type === 'send' && 'to' in body && body.to === 'test' && observed?.result !== undefined) {
      if (requests.has(observed.partner ?? -1)) open--;
      add(shownText(`responds ${observed.result.split(' ')[0]}`), { within: observed.partner, source: event.source });
    } else {
      if (open === 0) routine.add(observed?.request);
      // A pool, or the queue of a client, may lose track of who has sent a statement.
      const transaction = 'transaction' in body && body.transaction !== 0 ? `${event.node} ${String(body.transaction)}` : undefined;
      const origin = { source: event.source, within: event.within ?? owners.get(transaction ?? '') };
      if (transaction !== undefined) owners.set(transaction, origin.within);
      const isOfRace = open > 0 && origin.within === undefined && 'pid' in body && !routine.has(observed?.request);
      const text = textOf(event);
      const isNews = isRacing && text !== undefined && !FINDS_NOTHING.test(text) && steps.slice(-2).some((one) => one.text !== text);
      if (watched !== undefined) add(text, origin, watched.as ?? ('from' in body ? String(body.from) : event.node));
      else add(text, origin, isOfRace ? '(app)' : isNews && sources.some((source) => concerns(text, source)) ? '(background)' : undefined);
    }
    for (const note of observed?.notes ?? []) {
      const text = shownText(note.words);
      if (note.kind !== 'read' || !goesOnReading(steps, requests.get(note.within ?? -1), text)) add(text, note);
    }
  }
  // A framework reads its manifests and templates. Such reads matter only in a race that changes files.
  const changesFiles = steps.some(({ text }) => /^(?:writes to|truncates|renames|removes) /.test(text));
  const telling = changesFiles ? steps : steps.filter(({ text }) => !text.startsWith('reads '));
  // Where there are statements, they show the order.
  const work = telling.filter(({ text }) => !/^(?:arrives|responds \d+)$/.test(text));
  return work.some(({ request }) => request !== '') ? work : telling;
}
