/** How outcomes are compared. A path is a source with the fields below it, such as `users.settings.theme`. */
import { z } from 'zod';
import { NAMES } from '../habits.js';

const GENERATED_NAMES = z.strictObject({
  /** Sources in which `#` also stands for any word of this length. */
  sources: z.array(z.tuple([z.string(), z.int()]).readonly()).readonly(),
  /** Sources that look like one of those, but are the same in every run. */
  fixed: NAMES,
  /** Paths of objects with generated field names. */
  maps: NAMES,
});

export const RULES = z.strictObject({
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

export type GeneratedNames = z.infer<typeof GENERATED_NAMES>;
export type Rules = z.infer<typeof RULES>;
