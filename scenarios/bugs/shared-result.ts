/** Calls with one id that are open together get the same object as their result, so a caller on the node can change what the others get. */
import { AGAIN } from '../../src/kelpie/calls/call.js';
import { kelpieBug } from './bug.js';

export const sharedResult = kelpieBug({
  id: 'shared-result',
  summary: 'Callers that have joined one request share the object of its result',
  violates: 'actors-follow-the-model',
  scenarios: ['generated-actors', 'generated-faults'],
  parts: ({ shareDelivery }) => ({
    shareDelivery: (served, joined, delivery) => (shareDelivery(served, joined, delivery) === AGAIN ? AGAIN : delivery),
  }),
});
