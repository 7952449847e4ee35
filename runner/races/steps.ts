/** What the racing requests did, in its order: read from the trace of a recorded run. */
import { plainWords, shownText } from '../../reports/plain-events.js';
import type { RaceStep } from './report/races-report.js';
import { stepText } from './report/races-steps.js';
import { isLockWait } from '../../src/core/observed.js';
import { withOperation, withoutOperations } from '../../src/core/operations/request-operation.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { AWS } from '../../src/servers/aws/server.js';
import type { Named } from '../../src/simulation-api/simulation-events.js';
import { shortName } from '../../src/races/derived-requests.js';
import type { RacesEvent } from '../../src/races/service/stage.js';
import { calledIn, isCall } from '../../src/races/sources.js';
import { storeKindOf } from '../../src/races/stores/lookup.js';

type Action = Omit<RaceStep, 'request' | 'name' | 'source'>;
type Sender = Required<Pick<RaceStep, 'request' | 'name'>>;
type Origin = { readonly within?: number | undefined; readonly source?: string | undefined };

const CHANGES_FILE: ReadonlySet<string | undefined> = new Set(['write', 'truncate', 'rename', 'remove']);
const DELETES_MESSAGES: ReadonlySet<string | undefined> = new Set(['DeleteMessage', 'DeleteMessageBatch']);

const withText = (action: Omit<Action, 'text'>): Action => ({ text: stepText(action), ...action });

/** Statements and commands as a server got them, and the calls of the app. */
function actionOf(event: TraceEvent): Action | undefined {
  const { body, observed: { request = '', statement = request, result, summary, error, isRolledBack, headers } = {} } = event;
  // The requests of the trial are not the work of the app.
  if (event.node === 'test') return undefined;
  if (body.type === 'request.failed') return { kind: 'event', text: plainWords(event) };
  if (body.type === 'request' && 'to' in body && 'body' in body) {
    // What is observed has more detail, but may be missing or belong to another call if a held one is overtaken.
    const own = String(body.body);
    const { operation } = body as Named;
    const named = withOperation(own, operation);
    const unsent = operation !== undefined && request === '' ? ', which is never sent' : '';
    const subject = request.startsWith(named) || withoutOperations(request).startsWith(own) ? request : named + unsent;
    const method = (subject === request ? event.observed?.operation : undefined) ?? operation;
    return withText({ kind: 'call', peer: shownText(String(body.to)), subject: shownText(subject), ...(method && { method }) });
  }
  if (request === '') return undefined;
  if (isLockWait(body.type)) return withText({ kind: 'lock-wait', subject: shownText(statement) });
  if (body.type !== 'handle' || headers !== undefined) return undefined;
  const outcome = result ? { result: shownText(result), summary: summary && shownText(summary) } : {};
  const failure = { ...(error !== undefined && { isError: true as const }), ...(isRolledBack === true && { isRolledBack }) };
  return withText({ kind: 'statement', subject: shownText(statement), ...outcome, ...failure });
}

/** Whether a step names this table, key or called host and operation. */
export function concerns({ kind, peer, subject = '', method }: Action, source: string): boolean {
  if (isCall(source)) {
    const { host, operation } = calledIn(source);
    return `${peer}:`.startsWith(`${host}:`) && (operation === undefined || operation === method);
  }
  const store = storeKindOf(source);
  // The host of a call may have the name of a bucket.
  if (kind === 'call') return store?.name === AWS && store.isNamedIn(`${peer} ${subject}`, source, method);
  return (kind === 'statement' || kind === 'lock-wait') && store?.isNamedIn(subject, source) === true;
}

/** A file is read in parts. The later ones matter only if another request has changed that file in place. */
function goesOnReading(steps: readonly RaceStep[], sender: Sender | undefined, path: string | undefined): boolean {
  const lastAt = steps.findLastIndex(({ request }) => request === sender?.request);
  return steps[lastAt]?.subject === path && steps.slice(lastAt).every(({ subject, operation }) => subject !== path || operation === 'read');
}

/** The part of a trace before the client sends its request again. */
export function beforeRetry(trace: readonly TraceEvent[]): readonly TraceEvent[] {
  const at = trace.findIndex(({ body }) => body.type === 'races.send' && 'isRetry' in body && body.isRetry === true);
  return at === -1 ? trace : trace.slice(0, at);
}

/** A call that was held comes after those that have overtaken it. */
function inOrderOfEffect(trace: readonly TraceEvent[]): readonly TraceEvent[] {
  const placeOf = ({ index, observed }: TraceEvent): number => observed?.heldUntil ?? index;
  return trace.toSorted((a, b) => placeOf(a) - placeOf(b));
}

/** @param sources where the state is wrong. What jobs and timers do there is shown too. */
export function stepsOf(trace: readonly TraceEvent[], sources: readonly string[] = []): readonly RaceStep[] {
  const steps: RaceStep[] = [];
  /** Requests that are on their way to the app. */
  const sent: Sender[] = [];
  /** By the index of the event in which the app got them. */
  const requests = new Map<number, Sender | undefined>();
  const counts = new Map<string, number>();
  /** What servers got outside the race: in the setup, or in the background. */
  const routine = new Set<string | undefined>();
  /** By transaction: the request of its earlier statements. */
  const owners = new Map<string, number | undefined>();
  let open = 0;
  let isRacing = false;
  let watched: Extract<RacesEvent, { type: 'races.watch' }> | undefined;
  let app: string | undefined;
  const numbered = (name: string): Sender => {
    const nth = (counts.get(name) ?? 0) + 1;
    counts.set(name, nth);
    return { request: nth === 1 ? name : `${name} #${nth}`, name };
  };
  const add = (action: Action | undefined, { within, source }: Origin, name?: string): void => {
    const sender = requests.get(within ?? -1) ?? (name === undefined ? undefined : { request: name, name });
    if (sender !== undefined && action !== undefined) steps.push({ ...sender, ...action, ...(source === undefined ? {} : { source }) });
  };
  // The deletion of a message shows when a job counts as done.
  const isTelling = (action: Action): boolean => sources.some((source) => concerns(action, source)) || DELETES_MESSAGES.has(action.method);
  const happens = (text: string): void => add({ kind: 'event', text }, {}, '');
  for (const event of inOrderOfEffect(trace)) {
    const { body, index, observed } = event;
    const own = body as RacesEvent;
    if (own.type === 'races.send' || own.type === 'races.end') isRacing = own.type === 'races.send';
    if (own.type === 'races.watch' || own.type === 'races.end') watched = own.type === 'races.watch' ? own : undefined;
    if (own.type === 'races.send') sent.push(own.isRetry ? { request: 'retry', name: 'retry' } : numbered(shortName(own.name)));
    else if (own.type === 'races.disturb') happens(own.text);
    else if (own.type === 'races.breach') happens(`the rule '${own.rule}' is broken`);
    else if (isRacing && body.type === 'stop') happens(`${event.node} gets SIGTERM`);
    else if ((isRacing || watched !== undefined) && (body.type === 'exit' || body.type === 'crash'))
      happens(`${event.node} ${plainWords(event)}`);
    else if (own.type === 'races.end') sent.length = 0;
    else if (body.type === 'kill') {
      open = 0;
      happens(`${event.node} is killed`);
    } else if (body.type === 'handle' && 'from' in body && body.from === 'test' && sent.length > 0) {
      requests.set(index, sent.shift());
      open++;
      app = event.node;
      add({ kind: 'arrival', text: 'arrives' }, { within: index });
    } else if (isRacing && body.type === 'handle' && event.node === app && observed?.headers !== undefined) {
      requests.set(index, numbered('webhook'));
      const result = String(observed.status ?? 'no response');
      add(withText({ kind: 'event', subject: shownText(observed.request ?? ''), result }), { within: index });
    } else if (body.type === 'send' && 'to' in body && body.to === 'test' && observed?.result !== undefined) {
      if (requests.has(observed.partner ?? -1)) open--;
      const { request } = requests.get(observed.partner ?? -1) ?? {};
      for (const [at, step] of steps.entries())
        if (step.isRolledBack === true && step.request === request) steps[at] = { ...step, status: observed.status };
      add({ kind: 'response', text: `responds ${observed.status}` }, { within: observed.partner, source: event.source });
    } else {
      if (open === 0) routine.add(observed?.request);
      // A pool, or the queue of a client, may lose track of who has sent a statement.
      const transaction = 'transaction' in body && body.transaction !== 0 ? `${event.node} ${String(body.transaction)}` : undefined;
      const origin = { source: event.source, within: event.within ?? owners.get(transaction ?? '') };
      if (transaction !== undefined) owners.set(transaction, origin.within);
      const isOfRace = open > 0 && origin.within === undefined && 'pid' in body && !routine.has(observed?.request);
      const action = actionOf(event);
      // Polling finds nothing while there is no work.
      const isNews = isRacing && action !== undefined && !observed?.isEmpty && steps.slice(-2).some(({ text }) => text !== action.text);
      if (watched !== undefined) add(action, origin, watched.as ?? ('from' in body ? String(body.from) : event.node));
      else add(action, origin, isOfRace ? '(app)' : isNews && isTelling(action) ? '(background)' : undefined);
    }
    for (const note of observed?.notes ?? []) {
      const { operation, path, words, within = -1 } = note;
      const subject = path && shownText(path);
      if (operation !== 'read' || !goesOnReading(steps, requests.get(within), subject))
        add({ kind: 'file', text: shownText(words), operation, subject }, note);
    }
  }
  // A framework reads its manifests and templates. Such reads matter only in a race that changes files.
  const changesFiles = steps.some(({ operation }) => CHANGES_FILE.has(operation));
  const telling = changesFiles ? steps : steps.filter(({ operation }) => operation !== 'read');
  // Where there are statements, they show the order.
  const work = telling.filter(({ kind }) => kind !== 'arrival' && kind !== 'response');
  return work.some(({ request }) => request !== '') ? work : telling;
}
