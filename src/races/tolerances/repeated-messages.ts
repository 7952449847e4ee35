/**
 * No sender can tell whether a message has arrived, and a standard queue may deliver it twice anyway. So after an interruption, equal messages
 * that wait for another system count once. A consumer within the service shows by its effects whether it copes.
 *
 * Needed by: a service that sends a message from its outbox again, because it was killed before it had marked it.
 * Must not hide: two overlapping requests that both send it, or a second message with a new id in it.
 */
import { type Fact, sourcesOf } from '../facts.js';
import type { FactComparer } from '../judge/comparing.js';
import { groupedBy } from '../judge/paths.js';
import type { Tolerance } from './tolerance.js';

function equalMessagesIn(state: readonly Fact[]): readonly (readonly Fact[])[] {
  const messages = state.filter(([, , traits]) => traits?.mayRepeat === true);
  return [...groupedBy(messages, ([source, value]) => JSON.stringify([source, value])).values()];
}

/** A serial run may have equal ones too, as after a request that is sent twice. */
function surplusOf(same: readonly Fact[], serial: readonly (readonly Fact[])[], comparer: FactComparer): readonly Fact[] {
  const shapeOf = ([first]: readonly Fact[]): string | undefined => first && comparer.formsOf(first).shape;
  return same.slice(Math.max(1, ...serial.filter((other) => shapeOf(other) === shapeOf(same)).map(({ length }) => length)));
}

export const repeatedMessages: Tolerance = {
  id: 'repeated-messages',
  drops({ own, serial }, { interruption, isJobKilled }, comparer) {
    if (interruption === undefined && isJobKilled !== true) return undefined;
    const ofSerial = equalMessagesIn(serial);
    const facts = equalMessagesIn(own).flatMap((same) => surplusOf(same, ofSerial, comparer));
    const why = 'its receiver must expect a message twice';
    return { facts, excuses: sourcesOf(facts).map((source) => ({ what: `a repeated message in ${source}`, why })) };
  },
};
