/** The bodies with which providers reject a request. */
import type { ErrorObject } from 'openai/resources/shared';
import type { ProviderTraits } from './traits.js';

export const errorOf = (code: string, message: string, param: string | null = null): { readonly error: ErrorObject } => ({
  error: { code, message, param, type: 'invalid_request_error' },
});

/** OpenAI's o3-mini and o4-mini: https://github.com/evalstate/fast-agent/issues/279 */
export const NO_PARALLEL_FIELD = errorOf('unsupported_parameter', 'this model lacks the parameter', 'parallel_tool_calls');

/** Cerebras sends its reasoning, and rejects it in a request: https://github.com/NousResearch/hermes-agent/issues/34716 */
export const NO_REASONING = errorOf('wrong_api_format', 'a message has a field that is not supported');

const TOO_LONG = 'the messages do not fit into the context';

/** No field is common to them. */
export const OVERFLOWS: Readonly<Record<ProviderTraits['overflow'], object>> = {
  // https://github.com/crmne/ruby_llm/pull/642
  openai: errorOf('context_length_exceeded', TOO_LONG),
  // As llama-server responds in `model-contract.test.ts`.
  'llama.cpp': { error: { code: 400, message: TOO_LONG, type: 'exceed_context_size_error' } },
  // It has no code for this: https://github.com/anomalyco/opencode/pull/17763
  vllm: { object: 'error', message: TOO_LONG, type: 'BadRequestError', param: null, code: 400 },
};
