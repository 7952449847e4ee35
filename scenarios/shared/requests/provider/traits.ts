/** How providers of the chat completions API differ. A seed combines these freely, so a client must suit them all. */
import type { Random } from '../../../../src/core/ports.js';

/** `rules.ts`, `completions.ts` and `rejections.ts` have the source of each. */
export const TRAITS = [
  'alternating-turns',
  'short-ids',
  'signed-calls',
  'reasoning',
  'full-schemas',
  'parallel-calls',
  'no-parallel-field',
  'refusals',
  'cut-answers',
  'rate-limits',
  'unwanted-reasoning',
] as const;

export type Trait = (typeof TRAITS)[number];

export type ProviderTraits = {
  readonly traits: readonly Trait[];
  /** Of the messages of one request. */
  readonly contextTokens: number;
  /** Whose error it returns for a longer conversation. */
  readonly overflow: 'openai' | 'llama.cpp' | 'vllm';
  /** The status of that error, or a dropped connection. 400 when absent. */
  readonly overflowStatus?: number | 'reset';
  /** The status with which it rejects a field. 400 when absent. */
  readonly fieldStatus?: number;
};

/** The contexts are small, because generated messages are short. */
export const drawTraits = (random: Random): ProviderTraits => ({
  traits: TRAITS.filter(() => random.chance(1, 2)),
  contextTokens: random.pick([300, 600, 128_000]),
  overflow: random.pick(['openai', 'llama.cpp', 'vllm'] as const),
  overflowStatus: random.pick([400, 400, 403, 413, 422, 429, 500, 503] as const),
  fieldStatus: random.pick([400, 403, 422, 500]),
});
