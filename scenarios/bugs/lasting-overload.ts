/** An actor starts calls that cannot end in time, and their retries keep its mailbox full. */
import { kelpieBug } from './bug.js';

export const lastingOverload = kelpieBug({
  id: 'lasting-overload',
  summary: 'An actor never recovers from a burst while its callers retry',
  violates: 'as-good-as-before',
  scenarios: ['steady-load'],
  parts: () => ({ neededAfter: () => 0 }),
});
