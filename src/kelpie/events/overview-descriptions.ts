/** What the overview of a run needs of Kelpie's events: the operations of clients, and the steps by which a cluster recovers. */
import type { EventDescription, OperationOutcome } from '../../core/event-descriptions.js';
import type { EventBody } from './kelpie-events.js';

const ends = (outcome: OperationOutcome): EventDescription => ({ operationStep: ({ op }) => ({ id: op as string, outcome }) });

const RECOVERY: EventDescription = { isRecovery: () => true };

export const OVERVIEW = {
  'op.invoke': { operationStep: ({ op, kind }) => ({ id: op as string, kind: kind as string }) },
  'drill.step': { operationStep: ({ step }) => ({ id: step as string, kind: 'step' }) },
  'drill.end': { operationStep: ({ step }) => ({ id: step as string, outcome: 'completed' }) },
  'op.ok': ends('succeeded'),
  'op.fail': ends('failed'),
  'op.info': ends('indeterminate'),
  // Every start reads the log and joins, and the first term needs no failure.
  'wal.recover': { isRecovery: ({ entries }) => entries !== 0 },
  'member.join': { isRecovery: ({ nodeLife }) => nodeLife !== 1 },
  'primary.elect': { isRecovery: ({ term }) => term !== 1 },
  'primary.takeover': RECOVERY,
  'wal.replay': RECOVERY,
  'failover.done': RECOVERY,
  'drive.takeover': RECOVERY,
} satisfies Partial<Record<EventBody['type'], EventDescription>>;
