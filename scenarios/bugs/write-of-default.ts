/** Only a state that differs is stored. So a user who chooses the default value gets another one when new code changes the default. */
import { kelpieBug } from './bug.js';

export const writeOfDefault = kelpieBug({
  id: 'write-of-default',
  summary: 'A write that equals the initial state is acknowledged and not stored',
  violates: 'actors-follow-the-model',
  scenarios: ['generated-actors'],
  parts: () => ({ storesDerived: () => false }),
});
