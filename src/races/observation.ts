/** What one run shows of a service, as plain data. */
import type { StepAddress } from '../core/steps.js';
import type { JsonValue } from '../simulation-api/sim.js';
import type { Operation } from '../wire/protocol.js';
import { type Access, CATALOG } from './access.js';
import type { Excuse, Fact } from './facts.js';
import type { Checked } from './rules/checked.js';
import { responseSource } from './sources.js';
import type { Trial } from './trial.js';

/** An operation that a program of the service has sent. */
export interface Message extends Operation, Access {
  /** How often the request has sent this signature, from 1. */
  readonly occurrence: number;
  /** Since the request was sent. */
  readonly atMs: number;
  /** Whether an effect may become permanent with it: it writes outside a transaction, or ends one that has written. */
  commits: boolean;
  /** The status in its reply corrects this and `commits`. */
  transaction?: Operation['transaction'];
  /** The same for messages on one connection. */
  readonly connection: number;
  /** It begins a transaction on a connection that is in one. */
  readonly isNested: boolean;
  /** Set when its reply says so. */
  changesNothing?: boolean;
  /** Of a write: the words in its parameters, which `text` lacks. */
  words?: readonly string[];
}

/** The sources that these messages read without writing them. */
export function consultedBy(messages: readonly Message[]): ReadonlySet<string> {
  return new Set(
    messages.flatMap(({ reads, writes, hasQuery }) => [...reads].filter((source) => hasQuery === true || !writes.has(source))),
  );
}

export interface Result {
  readonly name: string;
  /** 0 without a response. The body then says why. */
  readonly status: number;
  readonly body: JsonValue;
  readonly durationMs: number;
  /** Whether a protocol or the description calls its body a rejection. If it is absent, only the protocol decides. */
  readonly failsInBody?: boolean;
  /** Whether it gives its client a cookie, and does not only clear one. */
  readonly setsCookie?: true;
  /** What the app sent between this request and the next. */
  readonly messages: readonly Message[];
}

/** The signatures of its steps, without the looks at the schema that only a new process takes. */
export const usualStepsOf = (result: Result | undefined): readonly string[] =>
  (result?.messages ?? []).filter(({ isStep, reads }) => isStep && !reads.has(CATALOG)).map(({ signature }) => signature);

export const sentAfterResponse = ({ messages, durationMs }: Result): readonly Message[] => messages.filter(({ atMs }) => atMs > durationMs);

export const writeCountOf = ({ messages }: Result): number =>
  messages.filter(({ isWrite, changesNothing }) => isWrite && changesNothing !== true).length;

export const responseFacts = (results: readonly Result[]): readonly Fact[] => results.map(({ name, body }) => [responseSource(name), body]);

export interface Outcome {
  readonly results: readonly Result[];
  readonly state: readonly Fact[];
  /** What the state leaves out. */
  readonly excuses?: readonly Excuse[];
  /** The requests that other hosts have sent to the app. */
  readonly callbacks?: readonly { readonly route: string; readonly atMs: number }[];
  /** The sources of the calls that fetch a credential, and of those that were rejected when they were repeated. */
  readonly logins?: readonly string[];
  readonly spent?: readonly string[];
  /** Of a whole trial, if the description has rules. */
  readonly rules?: readonly Checked[];
  /** By host: how it has responded to the calls of the service. */
  readonly replies?: Readonly<Record<string, string>>;
}

/** A serial trial, with which other trials are compared. */
export interface Baseline {
  readonly serial: Trial;
  /** With different seeds. */
  readonly outcomes: readonly Outcome[];
}

export interface RequestFacts {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  /** Method and path without ids. Requests with the same route run the same code. */
  readonly route: string;
  /** What selects one of several handlers of a route, such as `grant_type=refresh_token`. Empty for most requests. */
  readonly operation: string;
  /** Whether it is meant only to read: by its method, or as a query of GraphQL. */
  readonly isQuery: boolean;
  /** Its body and headers, as JSON. */
  readonly content: string;
  /** `upload`: a form, bytes, or anything long. */
  readonly body: 'none' | 'short' | 'upload';
  readonly hasIdempotencyKey: boolean;
  /** Whether the description lists it in `retried`. */
  readonly isRetried: boolean;
  /** It comes from an OpenAPI document or a HAR file. */
  readonly isImported: boolean;
  /** If it has data of its own, the first request with the same. */
  readonly data?: string | undefined;
  /** If it uses what earlier responses in its HAR file had: the lists of requests after which it may succeed, the shortest first. */
  readonly earlier?: readonly (readonly string[])[] | undefined;
}

/** What only the idle trial reports. */
export interface Survey {
  readonly requests: readonly RequestFacts[];
  /** Entries of imported files that cannot be used, each with its reason. */
  readonly unusable: readonly string[];
  /** Requests of the setup with a status from 400, which may be intended. */
  readonly rejectedInSetup: readonly string[];
  /** The steps that the app has sent for each request of the setup. */
  readonly setupSteps: readonly (readonly Message[])[];
  readonly portAdvice: readonly string[];
  /** The sources that exist even without items, such as tables. */
  readonly collections: readonly string[];
  /** At the beginning, in the middle and at the end. */
  readonly states: readonly (readonly Fact[])[];
  /** Those of the app. */
  readonly messages: readonly Message[];
  readonly ofOtherHosts: readonly Message[];
  /** The names of the hosts that are workers. */
  readonly workers: readonly string[];
  readonly durationMs: number;
  /** Whether a snapshot would save migrations or a setup, and why there can be none. */
  readonly snapshot: { readonly isUseful: boolean; readonly obstacle: string | undefined };
  readonly writesAtStart: boolean;
  readonly options: {
    readonly skip: readonly string[];
    readonly events: readonly (readonly string[])[];
    readonly retried: readonly string[];
    readonly ignore: readonly string[];
    readonly bestEffort: readonly string[];
    readonly looseResponses?: readonly string[] | undefined;
    /** Their names. */
    readonly rules: readonly string[];
    readonly instances: 1 | 2;
    /** Of the workers that declare theirs. */
    readonly workerInstances: Readonly<Record<string, 1 | 2>>;
    readonly settleMs: number | undefined;
    readonly gracePeriodMs: number | undefined;
    readonly drainMs?: number | undefined;
    readonly diskBytes?: number | undefined;
    readonly hasSetup: boolean;
    readonly date?: string | undefined;
  };
}

export interface Observation extends Outcome {
  readonly retry?: Outcome;
  /** The state when the request was interrupted, without responses. */
  readonly interrupted?: readonly Fact[];
  /** The states at `readsAtMs`. */
  readonly later?: readonly (readonly Fact[])[];
  /** The lengths of the long timers that serial requests have set, and that are pending at the last response. */
  readonly timersMs?: readonly number[];
  /** The state for `readsBeforeLast`. */
  readonly previous?: readonly Fact[] | undefined;
  readonly survey?: Survey;
  /** Whether the last request of a concurrent trial had to wait for something inside the app, and not for a server. */
  readonly isBlockedInApp?: boolean;
  /** Whether a timeout of the app has ended a request during its hold. */
  readonly hasTimedOut?: true;
  /** Whether a disk of the declared size has run full. */
  readonly hasFilledDisk?: true;
  /** The ids of the run's caveats that the trial causes itself. The user cannot act on them. */
  readonly ownCaveats?: readonly string[];
}

/** They are no part of the key. Add each new field of an observation here. */
const UNKEYED_FIELDS: readonly string[] = ['replies', 'setsCookie', 'timersMs', 'blaming', 'hasWaited', 'passesOn', 'words'];

const withoutUnkeyed = (record: object): object =>
  Object.fromEntries(Object.entries(record).filter(([name]) => !UNKEYED_FIELDS.includes(name)));

/** A case of a real server finds its saved verdict by a digest of this, which must therefore stay the same in every version. */
export function asKeyed(observation: Observation, keyed: (result: Result) => Result = (result) => result): object {
  const { results, retry } = observation;
  const keyedResult = (result: Result): object => withoutUnkeyed({ ...keyed(result), messages: result.messages.map(withoutUnkeyed) });
  return { ...withoutUnkeyed(observation), results: results.map(keyedResult), ...(retry && { retry: asKeyed(retry, keyed) }) };
}

export const withoutSources = <T extends Outcome>(outcome: T, sources: readonly string[]): T => ({
  ...outcome,
  state: outcome.state.filter(([source]) => !sources.includes(source)),
});

/** The results of its requests, and then those of their retries. */
export const withRetries = (observation: Observation | undefined): readonly Result[] => [
  ...(observation?.results ?? []),
  ...(observation?.retry?.results ?? []),
];

/** A step of the app or a worker while it worked on the requests. */
export interface AppStep {
  readonly address: StepAddress;
  readonly kind: 'message' | 'response' | 'disk' | 'timer';
  /** The signature of a message, the path of a file, or the length of a timer. */
  readonly object: string;
  /** It is a message after which a kill leaves the same as before it. */
  readonly isRevocable?: boolean;
  /** Since the app got the request, or in a run without requests since the run began. */
  readonly atMs: number;
}
