/** A node stops gracefully without a word, so its peers go on sending calls to it. */
import { kelpieBug } from './bug.js';

export const silentDeparture = kelpieBug({
  id: 'silent-departure',
  summary: 'Calls wait for a node that has stopped gracefully',
  violates: 'as-good-as-before',
  scenarios: ['ordinary-days'],
  parts: () => ({ announceDeparture: () => undefined }),
});
