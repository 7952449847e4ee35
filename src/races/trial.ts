/** What all trials have, and the serial trial, with which the others are compared. */
import { z } from 'zod';
import { type Habits, NAMES } from './habits.js';

/** The nth message with this signature that the app sends after the request. */
export const MESSAGE_NAME = z.strictObject({ signature: z.string(), occurrence: z.int().min(1) });
const SENT = z.strictObject({
  name: z.string(),
  /** It goes to the second instance. */
  isSecond: z.literal(true).optional(),
  /** The next request is sent while this message of it is held back. */
  holdAt: MESSAGE_NAME.optional(),
  /** That message travels, and its reply is held back instead. */
  holdsReply: z.literal(true).optional(),
  /** That message is a query string. It travels, and the server stops before its statement with this index. */
  holdsStatement: z.int().min(1).optional(),
  /** That message is released so much later than those of the other requests. */
  lagMs: z.number().min(0).optional(),
  /** It is sent without its body and headers, to provoke a rejection. */
  isSpoiled: z.literal(true).optional(),
  /** Only the first half of its body is sent. */
  isCut: z.literal(true).optional(),
  /** How long its client waits, if not the usual two minutes. */
  timeoutMs: z.number().min(0).optional(),
  /** It is sent so long after the request before it. */
  afterMs: z.number().min(0).optional(),
});
export const TRIAL_FIELDS = {
  /** Sent in turn after the setup, to reach a limit. */
  before: NAMES,
  sent: z.array(SENT).readonly(),
  instances: z.literal([1, 2]),
  /** Only declared rules judge it. With a name, it is played for that rule, and with `waits` the service gets a long time to meet it. */
  rule: z.strictObject({ name: z.string().optional(), waits: z.literal(true).optional() }).optional(),
  /** The service gets this time before each outcome is read, and so it does in the baselines. */
  settlesMs: z.number().min(0).optional(),
};
/** For a kind whose baselines are trials of its own. */
export const BASELINE_FIELDS = { isBaseline: z.literal(true).optional() };
export const RECOVERY_FIELDS = {
  /** A pause after the first request. */
  recoveryMs: z.number().min(0).optional(),
  /** The host that is killed or restarted in place of the app. */
  worker: z.string().optional(),
};
export const SERIAL = z.strictObject({
  kind: z.literal('serial'),
  ...TRIAL_FIELDS,
  ...RECOVERY_FIELDS,
  /** The app is killed and restarted after so many requests. */
  restartAfter: z.int().min(0).optional(),
  /** `settlesMs` also passes after so many requests, as it does before a retry. */
  settlesAfter: z.int().min(0).optional(),
  /** Each request follows the response to the last one at once. */
  isPrompt: z.literal(true).optional(),
  /** Ends at the first response whose status differs from those before. */
  endsAtChange: z.literal(true).optional(),
  /** The state is also read before the last request. */
  readsBeforeLast: z.literal(true).optional(),
  /** The state is read again at these times after the last response. */
  readsAtMs: z.array(z.number().min(0)).readonly().optional(),
  /** Once the app has sent all these signatures after its response, its work is known to be done, and those readings are left out. */
  endsWith: NAMES.optional(),
});

export type Serial = z.infer<typeof SERIAL>;
export type Sent = z.infer<typeof SENT>;
export type MessageName = z.infer<typeof MESSAGE_NAME>;

/** Each kind adds fields of its own. */
export interface Trial extends Pick<Serial, keyof typeof TRIAL_FIELDS> {
  readonly kind: string;
  readonly isBaseline?: true | undefined;
  /** Sources that the request leaves alone, and that jobs of the restarted app may write at any moment. */
  readonly rewritten?: readonly string[] | undefined;
}

/** A request is repeated so often to find a limit. */
export const REPEATS_MAX = 25;

export const nameOfMessage = ({ signature, occurrence }: MessageName): MessageName => ({ signature, occurrence });

export const isNamed = (message: MessageName, name: MessageName | undefined): boolean =>
  message.signature === name?.signature && message.occurrence === name.occurrence;

/** The same requests one after the other, on one instance. */
export function inTurn(sent: readonly Sent[], before: readonly string[] = []): Serial {
  return { kind: 'serial', before, sent: sent.map(({ name }) => ({ name })), instances: 1 };
}

export const serialOf = (names: readonly string[]): Serial => inTurn(names.map((name) => ({ name })));

/** One request again and again, until its status changes. */
export const repetitionsOf = (name: string, { allowsPrompt }: Habits, times = REPEATS_MAX): Serial => ({
  ...serialOf(Array<string>(times).fill(name)),
  endsAtChange: true,
  ...(allowsPrompt && { isPrompt: true }),
});
