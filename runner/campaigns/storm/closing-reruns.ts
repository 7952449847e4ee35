/** The reruns after the last seed of a storm: what its failures need, and whether each fault has an effect. */
import { z } from 'zod';
import { messageOf } from '../../../src/core/values.js';
import { printError } from '../../output/print.js';
import type { CasePool } from '../../runs/case-pool.js';
import type { SharedStorm } from '../shared-storm/shared-storm.js';
import { EXAMINATION_SCHEMA } from './causes/causes.js';
import { examine, type ExamineOptions } from './causes/examine.js';
import { FAULT_EFFECT_SCHEMA, potencies } from './fault-effects.js';
import type { Tally } from './tally.js';

const FOUND = z.strictObject({
  examination: EXAMINATION_SCHEMA.optional(),
  faultEffects: z.array(FAULT_EFFECT_SCHEMA).readonly().optional(),
});

type Found = z.infer<typeof FOUND>;

export interface ClosingOptions extends Omit<ExamineOptions, 'pool' | 'onError'> {
  readonly pool: CasePool;
  readonly checksEffects: boolean;
  /** Aborts the pool too. */
  readonly signal: AbortSignal;
  /** One of its machines does the reruns for all. */
  readonly shared: SharedStorm | undefined;
}

/** When aborted, it resolves to what it has, because that must not hide the results of the storm. */
export async function closingReruns(tally: Tally, options: ClosingOptions): Promise<Found> {
  const { shared, signal } = options;
  if (signal.aborted) return {};
  if (shared === undefined) return rerunHere(tally, options);
  try {
    const work = (): Promise<Found | undefined> => rerunHere(tally, options).then((found) => (signal.aborted ? undefined : found));
    return (await shared.once('closing-reruns', FOUND, work)) ?? {};
  } catch (error) {
    if (shared.lost.aborted) return {};
    throw error;
  }
}

async function rerunHere(tally: Tally, options: ClosingOptions): Promise<Found> {
  const { plan, catalogue, pool, checksEffects, signal } = options;
  const onError = (error: unknown): void => {
    if (!signal.aborted) printError(`Not all failures are examined, because a rerun could not be done: ${messageOf(error)}`);
  };
  const examination = await examine(tally.failures, { ...options, onError });
  const found = examination.failures.length === 0 ? {} : { examination };
  try {
    return checksEffects ? { ...found, faultEffects: await potencies(plan, tally.firedAt, catalogue, pool) } : found;
  } catch (error) {
    if (signal.aborted) return found;
    throw error;
  }
}
