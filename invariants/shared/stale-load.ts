/** The violation of an activation that misses commits, which several invariants report. */
import { violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { counted } from './message-text.js';

interface Load {
  readonly actor: string;
  readonly stateVersion: number;
}

/** @param missed the event that shows the newer state. */
export function staleLoad(event: TraceEvent, { actor, stateVersion }: Load, expected: string, missed: number): ViolationDetails {
  const seen = `${event.node} loaded ${actor} with ${counted(stateVersion, 'commit')}`;
  return { ...violationAt(event, expected, seen, undefined, [missed]), seenInIds: `it finds ${stateVersion}` };
}
