/** What earlier runs have shown about the service, and a run needs. */
import { z } from 'zod';

export const NAMES = z.array(z.string()).readonly();

/** What the items have in common that a service sends again and again without any request. See `tolerances/polls.ts`. */
export const POLLS = z
  .array(
    z.strictObject({
      source: z.string(),
      /** Each field that they have, with its values if those repeat. */
      fields: z.record(z.string(), NAMES.nullable()),
    }),
  )
  .readonly();
export type Polls = z.infer<typeof POLLS>;

export const HABITS = z.strictObject({
  /** Signatures of the messages that it sends without any request. */
  background: NAMES,
  /** Those of them that requests send too. They are no background while a request waits for its response. */
  shared: NAMES.optional(),
  /** A call with such a signature is background only if it has the content of these. */
  polls: POLLS.optional(),
  /** Whether signatures and sources of calls have their operation. A saved case aims at the names that it was found with. */
  namesOperations: z.literal(true).optional(),
  /** Signatures of rare jobs: the app sends them without any request, but does not poll with them. In a trial they are background between requests. */
  occasional: NAMES.optional(),
  /** The sources that those jobs write even if they find no work. */
  rewritten: NAMES.optional(),
  isBeforeSurvey: z.boolean().optional(),
  settleMs: z.number().min(0),
  /** A wait for work that follows the start or the setup once, after a delay. */
  warmUpMs: z.number().min(0).optional(),
  /** Whether all work of a request precedes its response. Only then do two requests without a pause run one after the other. */
  allowsPrompt: z.boolean(),
  /** Each message of a request is delayed by this, which shows the values that measure its duration. */
  delayMs: z.number().min(0).optional(),
  /** The service starts so much later, which shows the values that count minutes. */
  lateMs: z.number().min(0).optional(),
  hasSetup: z.boolean().optional(),
  /** Whether runs start from a snapshot of the setup, where one can be taken. */
  usesSnapshot: z.boolean(),
  /** Whether the app then starts on that data, as after a restart, and so finds its migrations done. */
  startsOnData: z.literal(true).optional(),
  /** The data is also saved before this request of the setup, counted from 1. */
  setupPoint: z.int().min(1).optional(),
  /** Trials begin on the files that the option `data` has for this request. */
  data: z.string().optional(),
  /** These requests of a HAR file precede each trial, and give their ids and tokens to the later ones. */
  after: NAMES.optional(),
  /** The requests whose responses are state. */
  reads: NAMES,
  /** The random fields of responses that are compared by digests. */
  randomInDigests: NAMES.optional(),
  /** The counters that give out ids. */
  counters: NAMES,
  /** Sources that exist only during a request, such as locks and temporary files. One that ends with a slash is a directory. */
  transient: NAMES,
  /** The collections that transactions would create, each after its database and a dot. */
  missing: NAMES.optional(),
});

export type Habits = z.infer<typeof HABITS>;
