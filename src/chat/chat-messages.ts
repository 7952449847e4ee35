/** The conversation of an agent as messages of the chat completions API. What the model has said goes back to it as it came. */
import { chatName } from './chat-tools.js';
import { argumentsOf } from './completion.js';
import { type Fields, fieldsIn, isFields, objectsIn, type PlainMessage, parsed } from './plain-protocol.js';

const NOT_RUN = 'error: this call was not run, because tools run one at a time; make it again if you still need it';
/** For a stored answer without text, which providers reject. */
const NO_TEXT = '(no answer)';

export const chatMessages = (messages: readonly PlainMessage[], model: string): readonly Fields[] =>
  messages.flatMap((message, at) => {
    const { role, content } = message;
    // A result goes with its call.
    if (role === 'tool' || (role === 'system' && content === '')) return [];
    if (role !== 'assistant') return [{ role, content }];
    const original = originalOf(message, model);
    const next = messages[at + 1];
    if (next?.role !== 'tool') return [{ ...original, role, content: content || NO_TEXT, tool_calls: undefined }];
    return callWithResult(original ?? rebuiltCall(content), next.content, at);
  });

/** The same without the fields that a provider has added, such as reasoning and signatures. */
export const withStandardFields = (messages: readonly Fields[]): readonly Fields[] =>
  messages.map((message) => {
    const { role, content, tool_calls: calls } = message;
    if (role !== 'assistant') return message;
    const standard = objectsIn(calls).map(({ id, type, function: called }) => ({
      id,
      type,
      function: { name: fieldsIn(called)['name'], arguments: fieldsIn(called)['arguments'] },
    }));
    return { role, content, tool_calls: standard.length === 0 ? undefined : standard };
  });

/** Another model may reject its ids and extra fields. */
function originalOf({ providerMessage = '{}' }: PlainMessage, model: string): Fields | undefined {
  const { model: author, message } = fieldsIn(parsed(providerMessage));
  return author === model && isFields(message) ? message : undefined;
}

function rebuiltCall(content: string): Fields {
  const { use: name, arguments: args } = fieldsIn(parsed(content));
  return { tool_calls: [{ function: { name, arguments: args } }] };
}

/** Each call needs a result, and the agent has run the first. */
function callWithResult(message: Fields, result: string, position: number): readonly Fields[] {
  // Mistral takes only ids of nine letters or digits.
  const calls = objectsIn(message['tool_calls']).map((call, nth) => acceptableCall(call, `c${position}n${nth}`.padEnd(9, 'x')));
  const results = calls.map(({ id }, nth) => ({ role: 'tool', tool_call_id: id, content: nth === 0 ? result : NOT_RUN }));
  return [{ role: 'assistant', content: null, ...message, tool_calls: calls }, ...results];
}

/** A provider rejects some of what its own model writes, such as arguments that are no JSON. */
function acceptableCall(call: Fields, spareId: string): Fields {
  const called = fieldsIn(call['function']);
  const given = isFields(argumentsOf(called)) ? called['arguments'] || {} : {};
  const args = typeof given === 'string' ? given : JSON.stringify(given);
  const name = chatName(String(called['name']));
  return { type: 'function', ...call, id: call['id'] || spareId, function: { ...called, name, arguments: args } };
}
