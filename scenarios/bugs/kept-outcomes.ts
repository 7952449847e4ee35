/** Only later commits of the same actor remove its outcomes, and a deleted actor has none. */
import { kelpieBug } from './bug.js';

export const keptOutcomes = kelpieBug({
  id: 'kept-outcomes',
  summary: 'Deleted actors leave their results in the store',
  violates: 'as-good-as-before',
  scenarios: ['retention'],
  parts: () => ({ expireOutcomes: () => Promise.resolve() }),
});
