/** What providers demand of a request. A client can know all of it beforehand, so a breach is its bug. */
import type {
  ChatCompletionCreateParamsNonStreaming as ChatRequest,
  ChatCompletionMessageFunctionToolCall as Call,
  ChatCompletionMessageParam as Message,
} from 'openai/resources/chat/completions';
import type { FunctionDefinition } from 'openai/resources/shared';
import { canonical } from '../../../../src/core/trace.js';
import { utf8 } from '../../../../src/kelpie/values/json.js';
import { jsonIn } from '../watched-services.js';
import { REASONING, type SignedCall, signatureOf } from './completions.js';
import type { Trait } from './traits.js';

interface Rule {
  readonly demand: string;
  /** Without one, every provider has the rule. */
  readonly trait?: Trait;
  holds(request: ChatRequest): boolean;
}

export const callsOf = (message: Message | undefined): readonly Call[] =>
  message?.role === 'assistant' ? (message.tool_calls ?? []).filter((call) => call.type === 'function') : [];

export const functionsOf = ({ tools = [] }: ChatRequest): readonly FunctionDefinition[] =>
  tools.flatMap((tool) => (tool.type === 'function' ? [tool.function] : []));

const everyCall =
  (holds: (call: SignedCall) => boolean) =>
  ({ messages }: ChatRequest): boolean =>
    messages.flatMap(callsOf).every(holds);

function resultsFollowCalls({ messages }: ChatRequest): boolean {
  let open = new Set<string>();
  for (const message of messages) {
    if (message.role === 'tool' ? !open.delete(message.tool_call_id) : open.size > 0) return false;
    if (message.role === 'assistant') open = new Set(callsOf(message).map(({ id }) => id));
  }
  return open.size === 0;
}

function turnsAlternate({ messages }: ChatRequest): boolean {
  const turns = messages.slice(messages[0]?.role === 'system' ? 1 : 0);
  const spoken = turns.filter((turn) => turn.role !== 'tool' && callsOf(turn).length === 0);
  return turns[0]?.role === 'user' && spoken.every(({ role }, at) => role === (at % 2 === 0 ? 'user' : 'assistant'));
}

const RULES: readonly Rule[] = [
  // `ChatCompletionToolMessageParam` of the SDK.
  { demand: 'each tool call is followed by one result with its id', holds: resultsFollowCalls },
  // `ChatCompletionAssistantMessageParam` of the SDK.
  {
    demand: 'a message of the assistant has content or tool calls',
    holds: ({ messages }) => messages.every((one) => one.role !== 'assistant' || Boolean(one.content) || callsOf(one).length > 0),
  },
  // `FunctionDefinition` of the SDK.
  {
    demand: 'the name of a tool has at most 64 letters, digits, underscores and dashes',
    holds: (request) => functionsOf(request).every(({ name }) => /^[\w-]{1,64}$/.test(name)),
  },
  // llama-server parses them for its template. See `model-contract.test.ts`.
  { demand: 'the arguments of an earlier call are JSON', holds: everyCall((call) => jsonIn(utf8(call.function.arguments)) !== null) },
  // The templates of Mistral: https://github.com/vllm-project/vllm/issues/6862, https://github.com/SWE-agent/mini-swe-agent/issues/759
  { demand: 'user and assistant alternate, apart from tool calls and results', trait: 'alternating-turns', holds: turnsAlternate },
  // Mistral: https://github.com/anomalyco/opencode/issues/1680
  {
    demand: 'the id of a tool call has nine letters or digits',
    trait: 'short-ids',
    holds: everyCall(({ id }) => /^[a-z\d]{9}$/i.test(id)),
  },
  // Gemini 3: https://github.com/microsoft/vscode/issues/313019
  {
    demand: 'a tool call comes back with its signature',
    trait: 'signed-calls',
    holds: everyCall(({ id, extra_content: signature = null }) => canonical(signature) === canonical(signatureOf(id))),
  },
  // DeepSeek: https://github.com/openai/openai-agents-js/issues/791
  {
    demand: 'a tool call comes back with its reasoning',
    trait: 'reasoning',
    holds: ({ messages }) =>
      messages.every((one) => callsOf(one).length === 0 || ('reasoning_content' in one && one.reasoning_content === REASONING)),
  },
  // OpenAI: https://github.com/github/github-mcp-server/issues/1548
  {
    demand: 'the schema of a tool has properties',
    trait: 'full-schemas',
    holds: (request) => functionsOf(request).every(({ parameters }) => parameters === undefined || 'properties' in parameters),
  },
];

/** The traits of providers that demand their own fields back. Others reject those, so a client may try without them after a rejection. */
export const ECHOING: readonly Trait[] = ['signed-calls', 'reasoning'];

/** The first demand that the request does not meet. */
export const unmetDemand = (request: ChatRequest, traits: readonly Trait[]): string | undefined =>
  RULES.find((rule) => (rule.trait === undefined || traits.includes(rule.trait)) && !rule.holds(request))?.demand;
