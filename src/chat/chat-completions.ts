/**
 * Lets agents use a model behind the chat completions API of OpenAI, which many other providers and model servers have too. It translates
 * the requests of agents to the service `model`, and passes all others on.
 */
import { z } from 'zod';
import type { ServiceRequest, ServiceResponse, Services } from '../core/ports.js';

export interface ChatModel {
  /** Name of the model. */
  readonly model: string;
  /** Further fields of each request, such as `temperature`. */
  readonly options: Readonly<Record<string, unknown>>;
}

/** What an agent sends: `src/kelpie/agents/peers.ts`. */
const agentRequest = z.object({
  messages: z.array(z.object({ role: z.enum(['system', 'user', 'assistant', 'tool']), content: z.string() })),
  tools: z.array(
    z.object({ name: z.string(), description: z.string().optional(), parameters: z.record(z.string(), z.unknown()).optional() }),
  ),
});
type AgentMessage = z.infer<typeof agentRequest>['messages'][number];

/** The call of a tool, as an agent keeps it in its conversation. */
const toolUse = z.object({ use: z.string(), arguments: z.unknown() });

/** What agents need of an answer. A refusal takes the place of the text. */
const completion = z.object({
  choices: z
    .array(
      z.object({
        message: z.object({
          content: z.string().nullish(),
          refusal: z.string().nullish(),
          tool_calls: z.array(z.object({ function: z.object({ name: z.string(), arguments: z.string() }) })).nullish(),
        }),
      }),
    )
    .min(1),
});

const SERVICE = 'model';
const PATH = 'chat/completions';
/** A completion may carry reasoning or log probabilities. The agent limits only the part that it keeps. */
const COMPLETION_BYTES_MAX = 4_000_000;

export class ChatCompletions implements Services {
  readonly #services: Services;
  readonly #chat: ChatModel;

  constructor(services: Services, chat: ChatModel) {
    this.#services = services;
    this.#chat = chat;
  }

  async call(request: ServiceRequest): Promise<ServiceResponse> {
    if (request.service !== SERVICE) return this.#services.call(request);
    const { messages, tools } = agentRequest.parse(JSON.parse(new TextDecoder().decode(request.body)));
    const body = {
      ...this.#chat.options,
      model: this.#chat.model,
      messages: chatMessages(messages),
      // An agent uses one tool at a time, since each use is a step that is stored.
      ...(tools.length === 0 ? {} : { tools: tools.map((tool) => ({ type: 'function', function: tool })), parallel_tool_calls: false }),
    };
    const response = await this.#services.call({ ...request, operation: PATH, body: encode(body), responseBytesMax: COMPLETION_BYTES_MAX });
    if (response.status < 200 || response.status >= 300) return response;
    return { ...response, body: encode(answerOf(response.body)) };
  }
}

const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** Each result follows the call that it belongs to, under the same id. */
function chatMessages(messages: readonly AgentMessage[]): readonly object[] {
  const found: object[] = [];
  for (const [index, { role, content }] of messages.entries()) {
    if (role === 'tool') {
      // The agent keeps the newest turns only. A result without its call would be refused.
      if (useAt(messages, index - 1) !== undefined) found.push({ role, tool_call_id: `call_${index - 1}`, content });
      continue;
    }
    const use = messages[index + 1]?.role === 'tool' ? useAt(messages, index) : undefined;
    if (use === undefined) found.push({ role, content });
    else {
      const call = { name: use.use, arguments: JSON.stringify(use.arguments ?? {}) };
      found.push({ role, content: null, tool_calls: [{ id: `call_${index}`, type: 'function', function: call }] });
    }
  }
  return found;
}

function useAt(messages: readonly AgentMessage[], index: number): z.infer<typeof toolUse> | undefined {
  const message = messages[index];
  return message?.role === 'assistant' ? toolUse.safeParse(parsed(message.content)).data : undefined;
}

/** The answer as agents read it. They report any other as malformed. */
function answerOf(body: Uint8Array): object {
  const read = completion.safeParse(parsed(new TextDecoder().decode(body)));
  const message = read.data?.choices[0]?.message;
  const call = message?.tool_calls?.[0]?.function;
  // Arguments that are no JSON go back to the model as an error. An empty string stands for no arguments.
  if (call !== undefined) return { type: 'tool-call', name: call.name, arguments: parsed(call.arguments || '{}') ?? call.arguments };
  const text = message?.content ?? message?.refusal;
  return typeof text === 'string' ? { type: 'text', text } : { type: 'malformed' };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
