/** Asks the model of an agent, and reads its answer. */
import { checkNesting, utf8 } from '../values/json.js';
import { AGENT_TEXT_BYTES_MAX, type Fields } from './agent-state.js';
import { described } from './built-in-tools.js';
import { Shortening } from './shortening.js';
import type { ModelRequest, Outcome } from './steps.js';
import { objectOf } from './peer-responses.js';
import { ask, type Failure, headersOf, type PeerAccess, reported } from './peers.js';

const CHAT = { service: 'model', operation: 'chat' } as const;
/** Room for the longest text and its JSON encoding. */
const RESPONSE_BYTES_MAX = 4 * AGENT_TEXT_BYTES_MAX;
const NAME_CHARACTERS_MAX = 256;

/** Failures of the model are outcomes. Errors: `invalid-argument` for arguments that are nested too deeply, `shutting-down`. */
export async function askModel(access: PeerAccess, request: ModelRequest): Promise<Outcome> {
  const { services, idempotencyKey } = access;
  const tools = request.tools.map(described);
  const shortening = new Shortening(access, request, (messages, halvings, timeoutMicros) => {
    const headers = headersOf(halvings === 0 ? idempotencyKey : `${idempotencyKey}/${halvings}`);
    const body = utf8(JSON.stringify({ messages, tools }));
    return services.call({ ...CHAT, body, headers, timeoutMicros, responseBytesMax: RESPONSE_BYTES_MAX });
  });
  const asked = await ask(access, { ...CHAT, repeatable: true, send: () => shortening.attempt() });
  return { ...('failure' in asked ? asked.failure : outcomeOf(access, objectOf(asked.body) ?? {})), ...shortening.findings };
}

function outcomeOf(access: PeerAccess, { type, text, name, arguments: given, reason, providerMessage }: Fields): Outcome {
  const failed = (outcome: string, message: string): Failure => reported(access, CHAT.service, outcome, message);
  const tooLarge = (said: string): Failure | undefined => {
    const bytes = utf8(said).length;
    if (bytes <= AGENT_TEXT_BYTES_MAX) return undefined;
    return failed('too-large', `model answered ${bytes} bytes, at most ${AGENT_TEXT_BYTES_MAX} are taken`);
  };
  const kept = typeof providerMessage === 'string' ? { providerMessage } : {};
  if (type === 'text' && typeof text === 'string') return tooLarge(text) ?? { kind: 'text', text, ...kept };
  if (type === 'tool-call' && typeof name === 'string') {
    const args = given ?? {};
    checkNesting(args, 'the arguments of a tool');
    return tooLarge(JSON.stringify(args)) ?? { kind: 'tool-call', name: name.slice(0, NAME_CHARACTERS_MAX), arguments: args, ...kept };
  }
  if (type === 'cut' && typeof text === 'string' && typeof reason === 'string') {
    const message = `the model was stopped before the end of its answer (${reason}); check its token limit, context size and filters`;
    return tooLarge(text) ?? { ...failed('cut', message), ...(text === '' ? {} : { text, ...kept }) };
  }
  if (type === 'empty') return failed('empty', 'the model gave an empty answer; send the message again, or reword it');
  return failed('malformed', 'the model answered neither a text nor a call of a tool');
}
