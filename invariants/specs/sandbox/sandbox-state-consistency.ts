/**
 * The states of a sandbox follow each other in one order only. A user that looks at the state, waits and then changes it brings back a sandbox that
 * somebody else has ended meanwhile.
 */
import { localKey } from '../../shared/event-keys.js';
import { bodyOf, type EventBody, type SandboxState } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

const NEXT: Readonly<Record<SandboxState, readonly SandboxState[]>> = {
  stopped: ['creating'],
  creating: ['running', 'failed', 'destroying'],
  running: ['paused', 'failed', 'destroying'],
  paused: ['running', 'failed', 'destroying'],
  failed: ['destroying'],
  destroying: ['stopped'],
};

export const sandboxStateConsistency: CountingInvariant<EventBody> = {
  id: 'sandbox-state-consistency',
  statement: 'A sandbox changes its state only as its lifecycle allows, so one that was ended never runs again.',
  kind: 'always',
  spec: 'KelpieSandbox!SandboxStateConsistency',
  eventTypes: ['sandbox.change'],
  start() {
    const states = new Map<string, { readonly state: SandboxState; readonly event: number }>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        if (body.type !== 'sandbox.change') return undefined;
        const { slot, to } = body;
        const key = localKey(event, slot);
        const before = states.get(key);
        const state = before?.state ?? 'stopped';
        states.set(key, { state: to, event: event.index });
        this.comparisons++;
        if (NEXT[state].includes(to)) return undefined;
        return violationAt(
          event,
          `sandbox ${slot} of ${event.node} is ${state}, so it can only be ${NEXT[state].join(' or ')} next`,
          `it is ${to}`,
          undefined,
          [before?.event],
        );
      },
    };
  },
};
