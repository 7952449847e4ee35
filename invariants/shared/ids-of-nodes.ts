/**
 * The program of a node may make a call under an id that a client uses too. That call has its own deadline and hops, and no `client.invoke`, so
 * a checker that follows a client's request by its id would mix the two.
 */
import type { Checker, Invariant } from '../../src/core/invariant.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type AnyBody, anyBodyOf } from '../clients/programs/program-events.js';
import { JoinedChecker } from './joined-checker.js';

/** The same invariant, which no longer follows an id once a node has used it. */
export const withoutIdsOfNodes = (invariant: Invariant<EventBody>): Invariant<AnyBody> => ({
  ...invariant,
  eventTypes: [...(invariant.eventTypes ?? []), 'program.send'],
  start(...settings) {
    const checker = invariant.start(...settings) as Checker;
    const ids = new Set<unknown>();
    return new JoinedChecker([checker], (event) => {
      const body = anyBodyOf(event);
      if (body.type !== 'program.send') return 'request' in body && ids.has(body.request) ? undefined : checker.observe(event);
      if (body.by === 'node' && body.call.requestId !== undefined) ids.add(body.call.requestId);
      return undefined;
    });
  },
});
