/**
 * Lets agents use a model behind the chat completions API of OpenAI, which many other providers and model servers have too. It translates
 * the requests of agents to the service `model`, and passes all others on.
 */
import type { ServiceRequest, ServiceResponse, Services } from '../core/ports.js';
import { chatMessages, withStandardFields } from './chat-messages.js';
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
const INVALID: readonly number[] = [400, 422];
const WAIT_HEADERS: readonly string[] = ['retry-after', 'retry-after-ms'];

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
    const send = async (conversation: readonly Fields[]): Promise<ServiceResponse> => {
      const sent = this.#oneAtATime;
      const body = encode({ ...options, model, messages: conversation, ...(tools.length > 0 && { tools: tools.map(chatTool), ...sent }) });
      const response = await this.#services.call({ ...request, operation: PATH, body, responseBytesMax: COMPLETION_BYTES_MAX });
      if (!Object.hasOwn(sent, rejectedField(response))) return translated(response, model, tools);
      this.#oneAtATime = {};
      return send(conversation);
    };
    const asSaid = chatMessages(messages, model);
    const response = await send(asSaid);
    if (isSuccess(response) || WAIT_HEADERS.some((name) => name in response.headers)) return response;
    // Some providers demand their own fields back and others reject them, with errors that have nothing in common.
    const standard = withStandardFields(asSaid);
    if (encode(standard).length === encode(asSaid).length) return response;
    const second = await send(standard);
    return INVALID.includes(second.status) ? response : second;
  }
}

const isSuccess = ({ status }: ServiceResponse): boolean => status >= 200 && status < 300;

function translated(response: ServiceResponse, model: string, tools: PlainRequest['tools']): ServiceResponse {
  if (!isSuccess(response)) return response;
  const completion = parsed(decoder.decode(response.body));
  const status = errorStatusOf(completion);
  return status === undefined ? { ...response, body: encode(answerOf(completion, model, tools)) } : { ...response, status };
}

const decoder = new TextDecoder();
const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

/** The field of the request that an error names. Empty if there is none. */
function rejectedField({ status, body }: ServiceResponse): string {
  if (status !== 400) return '';
  const { param } = fieldsIn(fieldsIn(parsed(decoder.decode(body)))['error']);
  return typeof param === 'string' ? param : '';
}
