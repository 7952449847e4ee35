/** The generated calls in a case file. */
import { z } from 'zod';
import { SHORT_DELAYS, TIMER_SIDES } from '../../src/core/call-plan.js';

const AIM = z.strictObject({ timer: z.int().min(0), side: z.enum(TIMER_SIDES) });
const DELAY = z.union([z.enum([...SHORT_DELAYS, 'timeouts']), z.int().min(1), AIM]);
const GAP = z.union([DELAY, z.enum(['listener', 'callback'])]);

const ARGUMENT = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('id') }),
  z.strictObject({ kind: z.literal('signal'), aborts: z.union([z.enum(['never', 'before']), GAP]) }),
  z.strictObject({ kind: z.literal('handle'), nth: z.int().min(0) }),
  z.strictObject({ kind: z.literal('value'), seed: z.int(), path: z.string().regex(/^\d+(?::\d+)*$/) }),
]);

export const CALL_PLAN = z.strictObject({
  options: z.record(z.string(), z.int().min(0)),
  calls: z.array(z.strictObject({ gap: GAP, method: z.string(), args: z.array(ARGUMENT) })),
  closeGap: GAP,
  callbacks: z.record(z.string(), z.array(z.strictObject({ takes: DELAY, fails: z.boolean() }))),
});
