/** How outcomes are compared. A path is a source with the fields below it, such as `users.settings.theme`. */
import { z } from 'zod';
import { NAMES, POLLS } from '../habits.js';

const GENERATED_NAMES = z.strictObject({
  /** Sources in which `#` also stands for any word of this length. */
  sources: z.array(z.tuple([z.string(), z.int()]).readonly()).readonly(),
  /** Sources that look like one of those, but are the same in every run. */
  fixed: NAMES,
  /** Paths of objects with generated field names. */
  maps: NAMES,
});

/** The markers of the items in which a volatile path was seen to keep its value, and to vary. */
const CELLS = z.strictObject({ path: z.string(), steady: NAMES, varied: NAMES });

const TIMES = z.strictObject({
  /** Paths whose times move with the clock. Other times are exact. */
  moving: NAMES,
  /** Those of them that are numbers of seconds. */
  inSeconds: NAMES,
  /** Paths whose times have a random part. Only their day is compared. */
  jittered: NAMES,
});

/** Cells that may differ in a comparison. */
const ALLOWANCE = z.strictObject({
  path: z.string(),
  /** The evidence, for the report. */
  why: z.string(),
  /** The markers of items that are real work. */
  except: NAMES.optional(),
  /** The item with this cell exists only after the first attempt. */
  createsItem: z.literal(true).optional(),
  /** No run has shown it without work, so a trial that needs this excuse gives a warning. */
  isDoubtful: z.literal(true).optional(),
  /** The evidence holds only for these requests. */
  requests: NAMES.optional(),
  /** It is unknown which fields of responses show it, so a GET that reads its source may differ with it. */
  coversReads: z.literal(true).optional(),
});

export const RULES = z.strictObject({
  /** Paths whose values differ between equal serial runs. */
  volatile: NAMES,
  /** Paths whose values depend on the schedule alone. They never become volatile. */
  scheduled: NAMES.optional(),
  cells: z.array(CELLS).readonly().optional(),
  /** Volatile paths whose values also occur elsewhere. They may be renamed, but must stay equal to themselves. */
  names: NAMES,
  generated: GENERATED_NAMES.optional(),
  /** Without it, times are compared by their day. */
  times: TIMES.optional(),
  /** Paths of stored lists whose order is data. */
  ordered: NAMES.optional(),
  /** Cells that record attempts. They may differ after a rejection or an interruption. */
  records: z.array(ALLOWANCE).readonly().optional(),
  /** Sources in which background work looks for jobs. */
  polled: NAMES.optional(),
  polls: POLLS.optional(),
  /** With it, a file that is only appended to and never read is a log, unless it is listed here. */
  dataFiles: NAMES.optional(),
  caches: NAMES.optional(),
  /** Patterns of paths that are never compared. */
  ignored: NAMES,
  /** Patterns of paths in which a write may be missing or extra. */
  bestEffort: NAMES.optional(),
  /** As in the description. */
  looseResponses: NAMES.optional(),
});

export type GeneratedNames = z.infer<typeof GENERATED_NAMES>;
export type TimeRules = z.infer<typeof TIMES>;
export type Allowance = z.infer<typeof ALLOWANCE>;
export type Rules = z.infer<typeof RULES>;

export const recordsOf = ({ records = [] }: Rules): readonly Allowance[] => records;
