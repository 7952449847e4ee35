/** Checks all that enters and leaves the runtime against `reference-model.ts`. It reads no event of the runtime itself. */
import { type CountingChecker, type Invariant, violationAt } from '../../../src/core/invariant.js';
import type { Mismatch } from './difference.js';
import { ReferenceModel } from './reference-model.js';
import type { RequestEventBody } from './request-events.js';

function mismatchIn(model: ReferenceModel, body: RequestEventBody): Mismatch | undefined {
  switch (body.type) {
    case 'user.request':
      model.begin(body.request);
      return undefined;
    case 'user.answer':
      return model.end(body.target, body.answer);
    case 'outside.request':
      return model.asks({ step: body.step, service: body.service, operation: body.operation, body: body.body });
    case 'outside.response':
      model.responds({ step: body.step, outcome: body.outcome, body: body.body });
      return undefined;
  }
}

/** @param isOverHttp see `ReferenceModel`. */
export function requestChecker(isOverHttp: boolean): CountingChecker {
  const model = new ReferenceModel(isOverHttp);
  const lastRequests = new Map<string, number>();
  return {
    comparisons: 0,
    observe(event) {
      const body = event.body as RequestEventBody; // see `eventTypes`
      if (body.type === 'user.request') lastRequests.set(body.actor, event.index);
      if (body.type === 'user.answer' || body.type === 'outside.request') this.comparisons++;
      const mismatch = mismatchIn(model, body);
      return mismatch && violationAt(event, mismatch.expected, mismatch.seen, undefined, [lastRequests.get(body.actor)]);
    },
  };
}

export const requestsFollowTheModel: Invariant<RequestEventBody> = {
  id: 'requests-follow-the-model',
  statement:
    'Agents, their memory and sandboxes answer as the reference model does, and send their language model and tools what it predicts.',
  kind: 'always',
  eventTypes: ['user.request', 'user.answer', 'outside.request', 'outside.response'],
  start: () => requestChecker(false),
};
