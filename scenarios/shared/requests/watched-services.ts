/** Reports what agents send to their services and get back, for `requests-follow-the-model`. */
import type { ChatCompletion } from 'openai/resources/chat/completions';
import { plainRequest } from '../../../invariants/clients/requests/conversation.js';
import type { RequestEventBody } from '../../../invariants/clients/requests/request-events.js';
import { type Bytes, ServiceError, type ServiceRequest, type Services, type Tracer, type TraceValue } from '../../../src/core/ports.js';
import { fromUtf8, utf8 } from '../../../src/kelpie/values/json.js';

/** Null unless it is JSON. */
export function jsonIn(body: Bytes): TraceValue {
  try {
    return JSON.parse(fromUtf8(body)) as TraceValue;
  } catch {
    return null;
  }
}

export function aboutStep({ headers = {} }: ServiceRequest): { readonly actor: string; readonly step: string } {
  const step = headers['idempotency-key'] ?? '';
  return { actor: `agents:${step.split('/')[0]}`, step };
}

/** What a completion of the simulated provider means. It does not use the adapter, which is under test. */
function meaningOf(body: TraceValue): TraceValue {
  const choice = (body as Partial<ChatCompletion> | null)?.choices?.[0];
  if (choice === undefined) return body;
  const { content, refusal, tool_calls: [call] = [] } = choice.message;
  const text = content ?? refusal ?? '';
  if (choice.finish_reason === 'length' || choice.finish_reason === 'content_filter') return { type: 'cut', text };
  if (call?.type !== 'function') return text === '' ? { type: 'empty' } : { type: 'text', text };
  const { name, arguments: args } = call.function;
  return { type: 'tool-call', name, arguments: jsonIn(utf8(args)) ?? args };
}

/** For requests in the plain protocol. */
export const watchedRequests = (services: Services, tracer: Tracer): Services => ({
  call(request) {
    const { service, operation } = request;
    const body = plainRequest(jsonIn(request.body));
    tracer.emit({ type: 'outside.request', ...aboutStep(request), service, operation, body } satisfies RequestEventBody);
    return services.call(request);
  },
});

export const watchedResponses = (services: Services, tracer: Tracer): Services => ({
  async call(request) {
    const report = (outcome: string, body: TraceValue): void =>
      tracer.emit({ type: 'outside.response', ...aboutStep(request), outcome, body } satisfies RequestEventBody);
    try {
      const response = await services.call(request);
      report(`status-${response.status}`, meaningOf(jsonIn(response.body)));
      return response;
    } catch (error) {
      if (error instanceof ServiceError) report(error.code, null);
      throw error;
    }
  },
});
