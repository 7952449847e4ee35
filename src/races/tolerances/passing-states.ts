/**
 * A read may see any state that a request passes through alone. A GET that runs at one moment of another request sees such a state.
 *
 * Needed by: a GET that shows an order as `pending` while its checkout waits for the provider.
 * Must not hide: a GET that fails meanwhile, or that is held between two of its reads and shows parts of two states.
 */
import { sourcesOf } from '../facts.js';
import { type Outcome, type Result, usualStepsOf } from '../observation.js';
import { readSource, responseSource } from '../sources.js';
import type { Tolerance } from './tolerance.js';

export const passingStates: Tolerance = {
  id: 'passing-states',
  narrows({ kind, sent }, observation, { baselines }) {
    const shown = sourcesOf(observation.state);
    const isRead = ({ name }: Result): boolean => shown.includes(readSource(name));
    // Two reads change nothing, so each must get its own usual body.
    if (kind !== 'concurrent' || observation.results.every(isRead)) return undefined;
    const isTorn = (result: Result, at: number): boolean => {
      const { holdAt, holdsReply } = sent[at] ?? {};
      return holdAt !== undefined && (holdsReply === true || holdAt.occurrence > 1 || holdAt.signature !== usualStepsOf(result)[0]);
    };
    const names = observation.results.filter((result, at) => isRead(result) && !isTorn(result, at)).map(({ name }) => name);
    if (names.length === 0) return undefined;

    const withoutBodies = <T extends Outcome>(outcome: T): T => ({
      ...outcome,
      results: outcome.results.map((result) => (names.includes(result.name) ? { ...result, body: null } : result)),
    });
    return {
      observation: withoutBodies(observation),
      baselines: baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(withoutBodies) })),
      excuses: names.map((name) => ({ what: responseSource(name), why: 'it shows a state that the other request passes through' })),
    };
  },
};
