/** Asks the model of an agent, and reads its answer. */
import type { ServiceResponse } from '../../core/ports.js';
import { checkNesting, utf8 } from '../values/json.js';
import { AGENT_TEXT_BYTES_MAX, type Fields } from './agent-state.js';
import { described } from './built-in-tools.js';
import { shortened } from './conversation.js';
import type { ModelRequest, Outcome } from './steps.js';
import { objectOf, reasonIn } from './peer-responses.js';
import { ask, type Failure, headersOf, type PeerAccess, reported } from './peers.js';

const CHAT = { service: 'model', operation: 'chat' } as const;
/** Room for the longest text and its JSON encoding. */
const RESPONSE_BYTES_MAX = 4 * AGENT_TEXT_BYTES_MAX;
const NAME_CHARACTERS_MAX = 256;
/**
 * Statuses that blame the content of a request. Providers share no code for a full context, and an earlier exchange may offend in other
 * ways too, so each of these is answered with a shorter conversation.
 */
const REJECTIONS: readonly number[] = [400, 413, 422];

/** Failures of the model are outcomes. Errors: `invalid-argument` for arguments that are nested too deeply, `shutting-down`. */
export async function askModel(access: PeerAccess, request: ModelRequest): Promise<Outcome> {
  const asked = await ask(access, { ...CHAT, repeatable: true, send: shorteningSender(access, request) });
  return 'failure' in asked ? asked.failure : outcomeOf(access, objectOf(asked.body) ?? {});
}

/** An attempt shortens the conversation until the model accepts it. The next attempt continues with what is left. */
function shorteningSender(access: PeerAccess, request: ModelRequest): () => Promise<ServiceResponse> {
  const { services, clock, emitter, options, actor, key, idempotencyKey } = access;
  const tools = request.tools.map(described);
  let { messages } = request;
  let rejections = 0;
  let hasMadeRoom = false;
  return async () => {
    const untilMicros = clock.monotonicMicros() + options.peerMicros;
    for (let timeoutMicros = options.peerMicros; ; timeoutMicros = Math.max(1, untilMicros - clock.monotonicMicros())) {
      const headers = headersOf(rejections === 0 ? idempotencyKey : `${idempotencyKey}/${rejections}`);
      const body = utf8(JSON.stringify({ messages, tools }));
      const response = await services.call({ ...CHAT, body, headers, timeoutMicros, responseBytesMax: RESPONSE_BYTES_MAX });
      // Only once, since each try costs tokens, and the cause may be the model's own limit.
      const needsRoom = !hasMadeRoom && isCutBeforeText(response);
      hasMadeRoom ||= needsRoom;
      const shorter = needsRoom || REJECTIONS.includes(response.status) ? shortened(messages) : undefined;
      if (shorter === undefined) return response;
      const reason = needsRoom ? 'the answer was cut before its first word' : reasonIn(response.body);
      emitter.emit({ type: 'peer.shorten', actor, key, turns: shorter.length }, reason);
      messages = shorter;
      rejections++;
    }
  };
}

/** As when a conversation just fits into the context. A failed message does not lengthen it, so all later ones would fail too. */
function isCutBeforeText({ body }: ServiceResponse): boolean {
  const { type, text } = objectOf(body) ?? {};
  return type === 'cut' && text === '';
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
