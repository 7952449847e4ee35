/** Reads a completion as the answer that an agent gets. */
import { chatName } from './chat-tools.js';
import { type Fields, fieldsIn, isFields, objectsIn, type PlainAnswer, type PlainTool, parsed } from './plain-protocol.js';

/** The values of `finish_reason` for a natural end, in lower case. Gateways pass on those of their providers. Some servers never send one. */
const FINISHED: readonly string[] = [
  '',
  'stop',
  'tool_calls',
  'function_call',
  'eos',
  'eos_token',
  'stop_sequence',
  'end_turn',
  'tool_use',
  'complete',
  'tool_call',
];
/** The calls for one message must fit into one response of its agent. */
const KEPT_BYTES_MAX = 128_000;
const BAD_GATEWAY = 502;

/** A gateway that has sent status 200 already reports a failure in the body. */
export function errorStatusOf(completion: unknown): number | undefined {
  const { error = null, choices } = fieldsIn(completion);
  if (error === null || objectsIn(choices).length > 0) return undefined;
  const code = Number(fieldsIn(error)['code']);
  return Number.isInteger(code) && code >= 400 && code < 600 ? code : BAD_GATEWAY;
}

export function answerOf(completion: unknown, model: string, tools: readonly PlainTool[]): PlainAnswer {
  const { message, finish_reason: reason } = objectsIn(fieldsIn(completion)['choices'])[0] ?? {};
  const { content, refusal, tool_calls: calls } = fieldsIn(message);
  const text = textOf(content) || textOf(refusal);
  const providerMessage = keptOf(fieldsIn(message), model);
  const isCut = typeof reason === 'string' && !FINISHED.includes(reason.toLowerCase());
  if (isCut) return { type: 'cut', text, reason: `finish_reason ${reason}`, providerMessage };
  if (!isFields(message)) return { type: 'malformed' };
  const [call] = objectsIn(calls);
  if (call === undefined) return text.trim() === '' ? { type: 'empty' } : { type: 'text', text, providerMessage };
  const called = fieldsIn(call['function']);
  const name = tools.find((tool) => chatName(tool.name) === called['name'])?.name ?? called['name'];
  return typeof name === 'string' ? { type: 'tool-call', name, arguments: argumentsOf(called), providerMessage } : { type: 'malformed' };
}

/** Arguments that are no JSON stay a string, for which the model gets an error. An empty string stands for no arguments. */
export const argumentsOf = ({ arguments: given }: Fields): unknown =>
  typeof given === 'string' ? (parsed(given || '{}') ?? given) : (given ?? {});

/** Content is a string or a list of parts. */
function textOf(content: unknown): string {
  if (typeof content === 'string') return content;
  return objectsIn(content)
    .map(({ type, text }) => (type === 'text' && typeof text === 'string' ? text : ''))
    .join('');
}

/** The message without its empty fields, or only its calls if it is too long. Undefined if its text says it all. */
function keptOf(message: Fields, model: string): string | undefined {
  const filled = Object.entries(message).filter(([, value]) => value !== null && !(Array.isArray(value) && value.length === 0));
  if (filled.every(([name]) => name === 'role' || name === 'content')) return undefined;
  return [filled, filled.filter(([name]) => name === 'tool_calls')]
    .map((fields) => JSON.stringify({ model, message: Object.fromEntries(fields) }))
    .find((kept) => new TextEncoder().encode(kept).length <= KEPT_BYTES_MAX);
}
