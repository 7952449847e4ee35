/** Turns what the scripted model says into a completion, in the ways in which providers differ. */
import type { ChatCompletion, ChatCompletionMessage, ChatCompletionMessageFunctionToolCall } from 'openai/resources/chat/completions';
import type { Fields } from '../../../../invariants/clients/requests/request.js';
import type { Random } from '../../../../src/core/ports.js';
import type { Trait } from './traits.js';

export type SignedCall = ChatCompletionMessageFunctionToolCall & { readonly extra_content?: Fields };
type Said = Partial<ChatCompletionMessage> & { readonly finish: ChatCompletion.Choice['finish_reason'] };

export const CHARACTERS_PER_TOKEN = 4;
export const REASONING = 'Let me think.';
export const signatureOf = (id: string): Fields => ({ google: { thought_signature: `signed ${id}` } });

export interface Completing {
  readonly traits: readonly Trait[];
  readonly random: Random;
  readonly tokensMax: number;
}

function callOf(name: string, args: string, { traits, random }: Completing): SignedCall {
  const id = `${traits.includes('short-ids') ? '' : 'call_'}${random.between(100_000_000, 999_999_999)}`;
  const signature = traits.includes('signed-calls') ? { extra_content: signatureOf(id) } : {};
  return { id, type: 'function', function: { name, arguments: args }, ...signature };
}

/** The SDK documents `refusal` and each `finish_reason`, and warns that arguments are not always JSON. */
function saidOf({ text, name, arguments: given = {} }: Fields, completing: Completing): Said {
  const { traits, random, tokensMax } = completing;
  const shows = (trait: Trait): boolean => traits.includes(trait) && random.chance(1, 8);
  if (typeof name === 'string') {
    const args = JSON.stringify(given);
    if (shows('cut-answers')) {
      return { tool_calls: [callOf(name, args.slice(0, -1), completing)], finish: random.pick(['length', 'tool_calls'] as const) };
    }
    // `tool_calls` is a list, and a server need not know `parallel_tool_calls`.
    const further = shows('parallel-calls') ? [callOf('count', '{}', completing)] : [];
    return { tool_calls: [callOf(name, args, completing), ...further], finish: 'tool_calls' };
  }
  const content = typeof text === 'string' ? text : '';
  if (shows('refusals')) return random.pick<Said>([{ refusal: 'I cannot help.', finish: 'stop' }, { finish: 'content_filter' }]);
  if (shows('cut-answers')) return { content: '', finish: random.pick(['length', 'stop'] as const) };
  const fitting = content.slice(0, CHARACTERS_PER_TOKEN * (shows('cut-answers') ? 2 : tokensMax));
  return { content: fitting, finish: fitting === content ? 'stop' : 'length' };
}

/** @param answer in the plain protocol. */
export function completionOf(answer: Fields, model: string, completing: Completing): ChatCompletion {
  const { finish, ...said } = saidOf(answer, completing);
  const reasoning = completing.traits.some((trait) => trait === 'reasoning' || trait === 'unwanted-reasoning')
    ? { reasoning_content: REASONING }
    : {};
  const message: ChatCompletionMessage = { role: 'assistant', content: null, refusal: null, ...said, ...reasoning };
  const choice = { index: 0, message, finish_reason: finish, logprobs: null };
  return { id: 'chatcmpl-simulated', object: 'chat.completion', created: 0, model, choices: [choice] };
}
