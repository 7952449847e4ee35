/** Events of a `simulation()`: requests between its hosts, what it states about itself, and the values that it draws. */
import { callEvents } from '../core/call-events.js';
import { withOperation } from '../core/operations/request-operation.js';
import type { TraceValue } from '../core/ports.js';
import type { Sentences } from '../core/trace.js';
import {
  describing,
  type EventDescription,
  type EventDescriptions,
  extended,
  type OperationOutcome,
  type OperationStep,
} from '../core/event-descriptions.js';

export { keepBeside } from '../sim/trace/event-sources.js';

/** The name of an HTTP request in AWS, GraphQL or JSON-RPC. Its end has it if its body was written after its beginning. */
export type Named = { readonly operation?: string };

/** What hosts ask each other, for the trace. `request` counts the requests of their sender. */
export type HostEvent =
  | ({ readonly type: 'request'; readonly to: string; readonly request: number; readonly body: TraceValue } & Named)
  | { readonly type: 'handle'; readonly from: string; readonly request: number; readonly body: TraceValue }
  | ({ readonly type: 'answer'; readonly from: string; readonly request: number; readonly body: TraceValue } & Named)
  | ({ readonly type: 'request.failed'; readonly to: string; readonly request: number; readonly code: string } & Named);

export type CheckEvent =
  | {
      readonly type: 'check.failed';
      /** The name that the simulation gave it; `assert` for an assertion. */
      readonly check: string;
      readonly expected: string;
      readonly seen: string;
    }
  | { readonly type: 'history.undecided' }
  | { readonly type: 'goal'; readonly goal: string; readonly reached: boolean };

/** A value that `sim.draw` returned, as text. */
export type DrawEvent = { readonly type: 'drawn'; readonly number: string; readonly value: string };

export type SimulationEvent = HostEvent | CheckEvent | DrawEvent | { readonly type: 'rollout.call' };

const JSON_LENGTH_MAX = 100;

/** A body as a report shows it. */
export const shownBody = (value: unknown): string => {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length <= JSON_LENGTH_MAX ? text : `${text.slice(0, JSON_LENGTH_MAX)}...`;
};

const failsText = (seen: string): string => `fails: ${seen}`;

/** Describes a failed check with other words than its event has. */
export const rewordedFailure = (seen: string): EventDescription<CheckEvent> => ({ sentence: () => failsText(seen) });

export const SIMULATION_SENTENCES: Sentences<SimulationEvent> = {
  request: ({ to, body }) => `sends a request to ${to}: ${shownBody(body)}`,
  handle: ({ from, body }) => `handles a request of ${from}: ${shownBody(body)}`,
  answer: ({ from, body }) => `gets the response of ${from}: ${shownBody(body)}`,
  'request.failed': ({ to, code }) => `gets no response from ${to}: ${code}`,
  'check.failed': ({ seen }) => failsText(seen),
  'history.undecided': () => 'cannot judge a history: the search reached its bound',
  goal: ({ goal, reached }) => `${reached ? 'reaches' : 'has not reached'} the goal '${goal}'`,
  'rollout.call': () => 'calls sim.rollOut()',
  drawn: ({ value }) => `draws ${value}`,
};

const IMPORTANCE: Readonly<Record<string, number>> = { request: 50, handle: 30, answer: 51, 'check.failed': 60, goal: 4, drawn: 20 };

/** The events of HTTP have the method and path, or the status, as their body. Parts of a path with digits are mostly ids. */
function kindOf(to: unknown, body: unknown): string {
  const [, method, path] = (typeof body === 'string' && /^([A-Z]+) (\/[^\s?]*)/.exec(body)) || [];
  return path === undefined ? `to ${String(to)}` : `${method} ${String(to)}${path.replace(/\/[^/]*\d[^/]*/g, '/*')}`;
}

function outcomeOf(body: unknown): OperationOutcome {
  if (typeof body !== 'string' || !/^[1-5]\d\d(?: [A-Z]|$)/.test(body)) return 'completed';
  return body < '400' ? 'succeeded' : 'failed';
}

const endOf = (id: readonly unknown[], outcome: OperationOutcome, detail: unknown): OperationStep => ({
  id: JSON.stringify(id),
  outcome,
  ...(typeof detail === 'string' && { detail }),
});

/** The operations of a simulation are the requests between its hosts. */
const REQUESTS: EventDescriptions = {
  request: {
    operationStep: ({ to, request, body, operation }) => ({
      id: JSON.stringify([to, request]),
      kind: withOperation(kindOf(to, body), operation as Named['operation']),
    }),
  },
  answer: { operationStep: ({ from, request, body, operation }) => endOf([from, request], outcomeOf(body), operation) },
  'request.failed': { operationStep: ({ to, request, operation }) => endOf([to, request], 'failed', operation) },
};

const WITHOUT_OPERATIONS = describing(SIMULATION_SENTENCES, (type) => IMPORTANCE[type]);

export const simulationEvents: EventDescriptions = { ...extended(WITHOUT_OPERATIONS, REQUESTS), ...callEvents };

/** For a simulation that has operations of its own, of which its requests are only parts. */
export const plainRequests: EventDescriptions = Object.fromEntries(Object.entries(WITHOUT_OPERATIONS).filter(([type]) => type in REQUESTS));

/** The fields of `handle` where the request is text, as in HTTP, Redis and SQL. */
export interface Handled {
  readonly from: string;
  readonly body: string;
}
