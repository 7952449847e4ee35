/**
 * Contract of this directory. One run plays a `Plan` against a service and returns an `Observation`. The service is its own specification:
 * `judge.ts` accepts the outcome of a concurrent or interrupted trial if some serial trial has it too.
 */
import { z } from 'zod';
import type { StepAddress } from '../core/steps.js';
import type { JsonValue } from '../simulation/sim.js';

/** Before each further retry of a patient client. They outlast leases of one and of ten minutes. */
export const RETRY_WAITS_MS: readonly number[] = [65_000, 605_000];

const NAMES = z.array(z.string()).readonly();
/** The nth message with this signature that the app sends after the request. */
const MESSAGE_NAME = z.strictObject({ signature: z.string(), occurrence: z.int().min(1) });
const SENT = z.strictObject({
  name: z.string(),
  /** It goes to the second instance. */
  isSecond: z.literal(true).optional(),
  /** The next request is sent while this message of it is held back. */
  holdAt: MESSAGE_NAME.optional(),
  /** That message travels, and its reply is held back instead. */
  holdsReply: z.literal(true).optional(),
  /** It is sent so long after the request before it. */
  afterMs: z.number().min(0).optional(),
});
const COMMON = {
  /** Sent in turn after the setup, to reach a limit. */
  before: NAMES,
  sent: z.array(SENT).readonly(),
  instances: z.literal([1, 2]),
};
/** After the first request, the service gets this time to resume interrupted work. Serial runs wait too, so that the same keys expire. */
const RECOVERY = { recoveryMs: z.number().min(0).optional() };
/** The host that is killed or restarted in place of the app. */
const WORKER = { worker: z.string().optional() };
const SERIAL = z.strictObject({
  kind: z.literal('serial'),
  ...COMMON,
  ...RECOVERY,
  ...WORKER,
  /** The app is killed and restarted after so many requests. */
  restartAfter: z.int().min(0).optional(),
  /** Each request follows the response to the last one at once. */
  isPrompt: z.literal(true).optional(),
  /** Ends at the first response whose status differs from those before. */
  endsAtChange: z.literal(true).optional(),
  /** The state is read again at these times after the last response. */
  readsAtMs: z.array(z.number().min(0)).readonly().optional(),
});
/** Held messages are released together, when the last request has ended or has had `holdMs`. If all are held, their statements overlap. */
const CONCURRENT = z.strictObject({ kind: z.literal('concurrent'), ...COMMON, holdMs: z.number().min(0) });
/** One request, and then its retry. A fault of the case does the kill. The response to `lostAt` is lost, or else the client disconnects. */
const INTERRUPTED = z.strictObject({
  kind: z.literal(['kill', 'lose']),
  ...COMMON,
  ...RECOVERY,
  ...WORKER,
  lostAt: MESSAGE_NAME.optional(),
  /** The client waits and retries again while its retry gets a conflict status. */
  isPatient: z.literal(true).optional(),
});
/** Watches the service without requests. */
const IDLE = z.strictObject({ kind: z.literal('idle'), ...COMMON });

/** What earlier runs have shown about the service, and a run needs. */
const HABITS = z.strictObject({
  /** Signatures of the messages that it sends without any request. */
  background: NAMES,
  /** Those of them that requests send too. They are no background while a request waits for its response. */
  shared: NAMES.optional(),
  settleMs: z.number().min(0),
  /** A wait for work that follows the start or the setup once, after a delay. */
  warmUpMs: z.number().min(0).optional(),
  /** Whether all work of a request precedes its response. Only then do two requests without a pause run one after the other. */
  allowsPrompt: z.boolean(),
  /** Whether runs start from a snapshot of the setup, where one can be taken. */
  usesSnapshot: z.boolean(),
  /** The requests whose responses are state. */
  reads: NAMES,
  /** Redis keys that give out ids. */
  counters: NAMES,
  /** Sources that exist only during a request, such as locks and temporary files. */
  transient: NAMES,
});

const GENERATED_NAMES = z.strictObject({
  /** Sources in which `#` also stands for any word of this length. */
  sources: z.array(z.tuple([z.string(), z.int()]).readonly()).readonly(),
  /** Sources that look like one of those, but are the same in every run. */
  fixed: NAMES,
  /** Paths of objects with generated field names. */
  maps: NAMES,
});

/** How outcomes are compared. A path is a source with the fields below it, such as `users.settings.theme`. */
const RULES = z.strictObject({
  /** Paths whose values differ between equal serial runs. */
  volatile: NAMES,
  /** Volatile paths whose values also occur elsewhere. They may be renamed, but must stay equal to themselves. */
  names: NAMES,
  /** Sources that record attempts. They are left out after a rejection or a kill. */
  journals: NAMES,
  /** Patterns of paths that are never compared. */
  ignored: NAMES,
  generated: GENERATED_NAMES.optional(),
});

export const PLAN = z.strictObject({
  trial: z.union([SERIAL, CONCURRENT, INTERRUPTED, IDLE]),
  habits: HABITS,
  /** With these, the run judges its outcome and fails like any simulation. */
  rules: RULES.optional(),
});

export type Plan = z.infer<typeof PLAN>;
export type Trial = Plan['trial'];
export type Serial = z.infer<typeof SERIAL>;
export type Sent = z.infer<typeof SENT>;
export type MessageName = z.infer<typeof MESSAGE_NAME>;
export type Habits = z.infer<typeof HABITS>;
export type GeneratedNames = z.infer<typeof GENERATED_NAMES>;
export type Rules = z.infer<typeof RULES>;

export const isOverlapping = (sent: readonly Sent[]): boolean => sent.every(({ holdAt }) => holdAt !== undefined);

/** One row, key, file, call or response. Its source is the table, or a pattern such as `redis user:#` or `call POST bank/charges`. */
export type Fact = readonly [source: string, value: JsonValue];

/** A statement, command or call that the app sends. */
export interface Message extends MessageName {
  /** A `call` is an HTTP/1 request or a mail. */
  readonly protocol: 'sql' | 'redis' | 'call' | 'other';
  readonly peer: string;
  /** The SQL, the command, or method and path. */
  readonly text: string;
  /** Of a Redis command. */
  readonly keys: readonly string[];
  readonly isWrite: boolean;
  /** Whether it can be held. Not so for `begin`, handshakes, and messages that travel with the one before. */
  readonly isStep: boolean;
  /** Since the request was sent. */
  readonly atMs: number;
}

export interface Result {
  readonly name: string;
  /** 0 without a response. The body then says why. */
  readonly status: number;
  readonly body: JsonValue;
  readonly durationMs: number;
  /** What the app sent between this request and the next. */
  readonly messages: readonly Message[];
}

export interface Outcome {
  readonly results: readonly Result[];
  readonly state: readonly Fact[];
}

export interface RequestFacts {
  readonly name: string;
  readonly method: string;
  /** Method and path without ids. Requests with the same route run the same code. */
  readonly route: string;
  readonly hasIdempotencyKey: boolean;
  /** It comes from an OpenAPI document or a HAR file. */
  readonly isImported: boolean;
}

/** What only the idle trial reports. */
export interface Survey {
  readonly requests: readonly RequestFacts[];
  /** Entries of imported files that cannot be used, each with its reason. */
  readonly unusable: readonly string[];
  /** Requests of the setup with a status from 400, which may be intended. */
  readonly rejectedInSetup: readonly string[];
  readonly portAdvice: readonly string[];
  readonly tables: readonly string[];
  readonly indirect: readonly string[];
  /** At the beginning, in the middle and at the end. */
  readonly states: readonly (readonly Fact[])[];
  /** Those of the app. */
  readonly messages: readonly Message[];
  readonly ofOtherHosts: readonly Message[];
  readonly durationMs: number;
  readonly options: {
    readonly ignore: readonly string[];
    readonly instances: 1 | 2;
    readonly settleMs: number | undefined;
    readonly hasSetup: boolean;
  };
}

export interface Observation extends Outcome {
  readonly retry?: Outcome;
  /** The states at `readsAtMs`. */
  readonly later?: readonly (readonly Fact[])[];
  readonly survey?: Survey;
  /** Whether the last request of a concurrent trial had to wait for something inside the app, and not for a server. */
  readonly isBlockedInApp?: boolean;
}

/** A step of the app or a worker while it worked on the requests. */
export interface AppStep {
  readonly address: StepAddress;
  readonly kind: 'message' | 'response' | 'disk' | 'timer';
  /** The signature of a message, the path of a file, or the length of a timer. */
  readonly object: string;
  /** Since the app got the request, or in a run without requests since the run began. */
  readonly atMs: number;
}
