/**
 * Lets agents use a model behind the chat completions API of OpenAI, which many other providers and model servers have too. It translates
 * the requests of agents to the service `model`, and passes all others on.
 */
import type { ServiceRequest, ServiceResponse, Services } from '../core/ports.js';
import { chatMessages } from './chat-messages.js';
import { chatTool } from './chat-tools.js';
import { answerOf, errorStatusOf } from './completion.js';
import { type Fields, fieldsIn, type PlainRequest, parsed } from './plain-protocol.js';

export interface ChatModel {
  /** Name of the model. */
  readonly model: string;
  /** Further fields of each request, such as `temperature`. */
  readonly options: Readonly<Record<string, unknown>>;
}

const SERVICE = 'model';
const PATH = 'chat/completions';
/** A completion may carry reasoning or log probabilities. The agent limits only the part that it keeps. */
const COMPLETION_BYTES_MAX = 4_000_000;

export class ChatCompletions implements Services {
  readonly #services: Services;
  readonly #chat: ChatModel;
  /** An agent uses one tool at a time, since each use is a step that is stored. Some models reject the field that says so. */
  #oneAtATime: Fields = { parallel_tool_calls: false };

  constructor(services: Services, chat: ChatModel) {
    this.#services = services;
    this.#chat = chat;
  }

  async call(request: ServiceRequest): Promise<ServiceResponse> {
    if (request.service !== SERVICE) return this.#services.call(request);
    const { model, options } = this.#chat;
    const { messages, tools } = JSON.parse(decoder.decode(request.body)) as PlainRequest;
    const body = { ...options, model, messages: chatMessages(messages, model) };
    const send = (toolFields: Fields): Promise<ServiceResponse> =>
      this.#services.call({
        ...request,
        operation: PATH,
        body: encode(tools.length === 0 ? body : { ...body, tools: tools.map(chatTool), ...toolFields }),
        responseBytesMax: COMPLETION_BYTES_MAX,
      });
    const sent = this.#oneAtATime;
    let response = await send(sent);
    if (Object.hasOwn(sent, rejectedField(response))) {
      this.#oneAtATime = {};
      response = await send({});
    }
    if (response.status < 200 || response.status >= 300) return response;
    const completion = parsed(decoder.decode(response.body));
    const status = errorStatusOf(completion);
    return status === undefined ? { ...response, body: encode(answerOf(completion, model, tools)) } : { ...response, status };
  }
}

const decoder = new TextDecoder();
const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** The field of the request that an error names. Empty if there is none. */
function rejectedField({ status, body }: ServiceResponse): string {
  if (status !== 400) return '';
  const { param } = fieldsIn(fieldsIn(parsed(decoder.decode(body)))['error']);
  return typeof param === 'string' ? param : '';
}
