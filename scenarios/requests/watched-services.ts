/** Reports what agents send to their services and get back, for `requests-follow-the-model`. */
import { plainRequest } from '../../invariants/requests/conversation.js';
import type { RequestEventBody } from '../../invariants/requests/request-events.js';
import { type Bytes, ServiceError, type Services, type Tracer, type TraceValue } from '../../src/core/ports.js';
import { fromUtf8 } from '../../src/kelpie/values/json.js';

/** Null unless it is JSON. */
export function jsonIn(body: Bytes): TraceValue {
  try {
    return JSON.parse(fromUtf8(body)) as TraceValue;
  } catch {
    return null;
  }
}

export const watchedServices = (services: Services, tracer: Tracer): Services => ({
  async call(request) {
    const { service, operation, headers = {} } = request;
    const step = headers['idempotency-key'] ?? '';
    const about = { actor: `agents:${step.split('/')[0]}`, step };
    const emit = (event: RequestEventBody): void => tracer.emit(event);
    emit({ type: 'outside.request', ...about, service, operation, body: plainRequest(jsonIn(request.body)) });
    try {
      const response = await services.call(request);
      emit({ type: 'outside.response', ...about, outcome: `status-${response.status}`, body: jsonIn(response.body) });
      return response;
    } catch (error) {
      if (error instanceof ServiceError) emit({ type: 'outside.response', ...about, outcome: error.code, body: null });
      throw error;
    }
  },
});
