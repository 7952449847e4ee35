/** Sends an agent's conversation to its model, and turns the response into the outcome of a step. */
import type { Micros, ServiceResponse } from '../../core/ports.js';
import { checkNesting, utf8 } from '../values/json.js';
import { AGENT_TEXT_BYTES_MAX, type Fields } from './agent-state.js';
import { described } from './built-in-tools.js';
import { bytesOf, shortened } from './conversation.js';
import { type Attempt, attempt, kindOf, type Send } from './shortening.js';
import type { ModelRequest, Outcome } from './steps.js';
import { objectOf } from './peer-responses.js';
import { ask, type Failure, headersOf, type PeerAccess, reported } from './peers.js';

const CHAT = { service: 'model', operation: 'chat' } as const;
/** Room for the longest text and its JSON encoding. */
const RESPONSE_BYTES_MAX = 4 * AGENT_TEXT_BYTES_MAX;
const NAME_CHARACTERS_MAX = 256;
/** Providers count tokens per minute. Within that time, what is left of a quota may suffice only for a shorter request. */
const RATE_WINDOW_MICROS: Micros = 60_000_000;

/** Failures of the model are outcomes. Errors: `invalid-argument` for arguments that are nested too deeply, `shutting-down`. */
export async function askModel(access: PeerAccess, request: ModelRequest): Promise<Outcome> {
  const { services, emitter, options, actor, key, idempotencyKey } = access;
  const tools = request.tools.map(described);
  // `doubt` tells the next step that the conversation may be too long. A timeout or a rate limit does not show that, so it leaves `doubt` unchanged.
  let { doubt } = request;
  const chat: Send = async (messages, halvings, timeoutMicros) => {
    const headers = headersOf(halvings === 0 ? idempotencyKey : `${idempotencyKey}/${halvings}`);
    const body = utf8(JSON.stringify({ messages, tools }));
    const response = await services.call({ ...CHAT, body, headers, timeoutMicros, responseBytesMax: RESPONSE_BYTES_MAX });
    if (kindOf(response, access) !== 'delay') doubt ??= {};
    return response;
  };
  let latest: Attempt | undefined;
  const send = async (isLast: boolean): Promise<ServiceResponse> => (latest = await attempt(access, request, chat, isLast)).response;
  const advice = `; if the model cannot take a conversation of ${bytesOf(request.messages)} bytes, lower agents.conversationBytesMax`;
  const asked = await ask(access, { ...CHAT, repeatable: true, send, advice: shortened(request.messages) === undefined ? '' : advice });
  const { findings = doubt && { doubt }, shortening } = latest ?? {};
  // A rate limit may have left room only for the shorter request. Wait, and try the whole conversation once more before accepting the shorter one.
  if (shortening?.status === 429 && request.doubt?.isProved !== true) {
    const askedMicros = Math.min(RATE_WINDOW_MICROS, Math.floor(options.takeOverMicros / 3));
    emitter.emit({ type: 'peer.wait', actor, key, askedMicros, isTooLong: false });
    await access.wait(askedMicros);
    return askModel(access, { ...request, doubt: { isProved: true } });
  }
  if (shortening !== undefined) emitter.emit({ type: 'peer.shorten', actor, key, turns: shortening.turns }, shortening.reason);
  return { ...('failure' in asked ? asked.failure : outcomeOf(access, objectOf(asked.body) ?? {})), ...findings };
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
