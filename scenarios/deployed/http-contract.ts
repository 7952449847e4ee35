/** What docs/kelpie/http.md promises about the form of responses and streams, whatever the request was. */
import { type Fields, isFields } from '../../invariants/clients/requests/request.js';
import type { TraceValue } from '../../src/core/ports.js';

/** A response that breaks a promise of the HTTP API. Its message goes to the reference model, which expects no such answer. */
export class Breach extends Error {}

const STATUSES: Readonly<Record<string, readonly number[]>> = {
  'invalid-argument': [400, 415],
  'too-large': [413],
  unauthorized: [401],
  'not-found': [404],
  'already-exists': [409],
  'in-progress': [409],
  'idempotency-mismatch': [422],
  overloaded: [429],
  'actor-error': [500],
  corrupted: [500],
  internal: [500],
  timeout: [408, 504],
};
const OTHER_ERRORS = 503;

/** Throws Breach unless the string is a JSON object. */
export function objectIn(text: string): Fields {
  let value: TraceValue;
  try {
    value = JSON.parse(text) as TraceValue;
  } catch {
    value = null;
  }
  if (!isFields(value)) throw new Breach(`a body that is no JSON object: ${text}`);
  return value;
}

/** The code of an error, unless the request should be repeated. Throws Breach. */
export function finalCodeOf({ status, headers }: Pick<Response, 'status' | 'headers'>, text: string): string | undefined {
  const { code, message, retriable, unsure } = objectIn(text);
  if (typeof code !== 'string' || typeof message !== 'string' || typeof retriable !== 'boolean' || typeof unsure !== 'boolean') {
    throw new Breach(`an error that lacks a field: ${text}`);
  }
  if (!(STATUSES[code] ?? [OTHER_ERRORS]).includes(status)) throw new Breach(`${code} with status ${status}`);
  const needsPause = code === 'overloaded' || code === 'in-progress' || status === OTHER_ERRORS;
  if (needsPause && !/^\d+$/.test(headers.get('retry-after') ?? '')) throw new Breach(`${code} without Retry-After`);
  return retriable || unsure ? undefined : code;
}

export interface Streamed {
  readonly accepted: Fields | undefined;
  /** Undefined unless the stream has told how the message ended. */
  readonly end: Fields | undefined;
}

/** The whole events of a stream. Throws Breach. @param isComplete the server has ended the stream. */
export function eventsIn(text: string, isComplete: boolean): Streamed {
  const events = [...text.matchAll(/^(?:id: (.*)\n)?event: (.*)\ndata: (.*)\n\n/gm)].map(([, id, type = '', data = '']) => ({
    id,
    type,
    data: objectIn(data),
  }));
  const order = events.map(({ type }) => type).join(' ');
  const allowed = isComplete ? /^accepted(?: turn)* (?:done|failed|error)$/ : /^(?:accepted(?: turn)*(?: done| failed| error)?)?$/;
  if (!allowed.test(order)) throw new Breach(`a stream with the events ${order}`);
  // A client resumes after the last id that it has seen, whichever event had it.
  const misnamed = events.find(({ id, type, data }) => id !== (type === 'turn' ? JSON.stringify(data['turn']) : undefined));
  if (misnamed !== undefined) throw new Breach(`the event ${misnamed.type} with the id ${misnamed.id}: ${JSON.stringify(misnamed.data)}`);
  const last = events.find(({ type }) => type === 'done' || type === 'failed');
  if (last !== undefined && last.data['status'] !== last.type) throw new Breach(`the event ${last.type} with ${JSON.stringify(last.data)}`);
  return { accepted: events[0]?.data, end: last?.data };
}
