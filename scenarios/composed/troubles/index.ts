/** Every trouble. One with a share meets all workloads, and gets a coverage goal with each. */
import type { TroublePart } from '../parts.js';
import { aimedStrikes } from './aimed-strikes.js';
import { closedClients } from './closed-clients.js';
import { failedStarts } from './failed-starts.js';
import { failingCommits, partitions, randomFaults, rollouts, stragglers } from './generated.js';
import { interruptedChanges } from './interrupted-changes.js';
import { lateSweeps } from './late-sweeps.js';
import { malformedMessages } from './malformed-messages.js';
import { lostNodes, outages, replacements, restarts } from './operators.js';
import { orders } from './orders.js';
import { shortPages } from './short-pages.js';
import { damagedRecords, fullStore } from './store.js';

export const TROUBLES: readonly TroublePart[] = [
  randomFaults,
  failingCommits,
  partitions,
  stragglers,
  rollouts,
  lostNodes,
  outages,
  restarts,
  replacements,
  aimedStrikes,
  failedStarts,
  interruptedChanges,
  lateSweeps,
  closedClients,
  fullStore,
  damagedRecords,
  malformedMessages,
  orders,
  shortPages,
];
