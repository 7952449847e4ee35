/** The description of a shared storm in Redis. A machine can join only with the same plan and the same code. */
import { z } from 'zod';
import { PLAN_SCHEMA, type Plan, settingThatDiffers } from '../storm/plan.js';
import type { Code } from '../queue/code.js';
import { type Difference, expiryAfter } from '../queue/terms.js';

const HEADER = z.strictObject({
  format: z.literal('kelpie-dst-shared-storm'),
  version: z.literal(1),
  release: z.string(),
  code: z.string(),
  plan: PLAN_SCHEMA,
  /** Positions in a batch. */
  batch: z.int().min(1),
  begunBy: z.string(),
  /** Seconds since 1970, by the clock of the Redis server. */
  expiresAt: z.int(),
});

export type Header = Readonly<Omit<z.infer<typeof HEADER>, 'plan'>> & { readonly plan: Plan };

/** @param begun.nowSeconds seconds since 1970, by the clock of the Redis server. */
export function headerOf(begun: {
  readonly plan: Plan;
  readonly batch: number;
  readonly code: Code;
  readonly begunBy: string;
  readonly nowSeconds: number;
}): Header {
  const { plan, batch, code, begunBy, nowSeconds } = begun;
  const expiresAt = expiryAfter(nowSeconds);
  return { format: 'kelpie-dst-shared-storm', version: 1, release: code.release, code: code.digest, plan, batch, begunBy, expiresAt };
}

/** Undefined when the data is not a header of this version. */
export const headerIn = (data: unknown): Header | undefined => HEADER.safeParse(data).data;

/** The first difference between a shared storm and this command: its name, the value there, the value here, and what to do. */
export function differenceOf(header: Header, plan: Plan, { release, digest }: Code): Difference | undefined {
  const setting = settingThatDiffers(header.plan, plan);
  if (setting !== undefined) return { ...setting, remedy: 'use the same flags' };
  if (header.release !== release) {
    return { name: 'version', there: header.release, here: release, remedy: 'install the same version of kelpie-dst on both machines' };
  }
  if (header.code === digest) return undefined;
  return { name: 'code', there: header.code, here: digest, remedy: "check out the same commit on both machines and run 'npm ci'" };
}
