/**
 * Calls a tool or an HTTP resource. The model learns of every outcome that is known. An unknown one fails the message, since the model
 * would make the call again under a new idempotency key.
 */
import type { Bytes, ServiceResponse } from '../../core/ports.js';
import { toJsonText, utf8 } from '../values/json.js';
import { AGENT_TEXT_BYTES_MAX } from './agent-state.js';
import { cutTo } from './cut-text.js';
import type { Outcome, ToolTodo } from './steps.js';
import { isRepeatable } from '../storage/upgrade.js';
import { objectOf, reasonIn } from './peer-responses.js';
import { ask, headersOf, type PeerAccess, reported } from './peers.js';

/** The model sees the beginning of a result up to this size, and nothing of a larger one. */
const RESPONSE_BYTES_MAX = 1_000_000;

const result = (content: string): Outcome => ({ kind: 'result', content: cutTo(content, AGENT_TEXT_BYTES_MAX) });

/** @param isResumed another driver may have made the call. */
export async function askTool(access: PeerAccess, todo: ToolTodo, isResumed: boolean): Promise<Outcome> {
  const { service, operation } = todo;
  const body = utf8(toJsonText(todo.body, 'the arguments of a tool'));
  const limits = { timeoutMicros: access.options.peerMicros, responseBytesMax: RESPONSE_BYTES_MAX };
  const send = (): Promise<ServiceResponse> =>
    access.services.call({ service, operation, body, headers: headersOf(access.idempotencyKey), ...limits });
  const asked = await ask(access, { service, operation, repeatable: isRepeatable(todo), send });
  if ('body' in asked) return result(contentOf(access, todo, asked.body));
  const { failure, outcome, mayHaveActed } = asked;
  if (outcome === 'too-large') return result(`error: the call was made, but its response has over ${RESPONSE_BYTES_MAX} bytes`);
  const onlyReads = service === 'http' && operation === 'get';
  if (onlyReads || (!mayHaveActed && !isRepeatable(todo))) return result(`error: ${failure.message}`);
  // Only the agent knows whether another driver has taken the step over meanwhile.
  return mayHaveActed || isResumed ? failure : { ...failure, hadNoEffect: true };
}

function contentOf(access: PeerAccess, { service, operation }: ToolTodo, body: Bytes): string {
  const answer = objectOf(body);
  const value = service === 'tools' ? answer?.['content'] : answer;
  if (value !== undefined) return `${answer?.['isError'] === true ? 'error: ' : ''}${JSON.stringify(value)}`;
  reported(access, service, 'malformed', `${service} answered ${operation} with something that is no result`);
  return `error: the call was made, but its response is not a result: ${reasonIn(body)}`;
}
