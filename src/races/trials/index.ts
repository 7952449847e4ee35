/** Every kind of trial. */
import { abortKind } from './abort.js';
import { burstKind } from './burst.js';
import { concurrentKind } from './concurrent/concurrent.js';
import { downtimeKind } from './disturbed/downtime.js';
import { dropKind } from './disturbed/drop.js';
import { leaseKind } from './disturbed/lease.js';
import { outageKind } from './disturbed/outage.js';
import { droppedJobKind, slowJobKind } from './disturbed/periodic.js';
import { slowKind } from './disturbed/slow.js';
import { stallKind } from './disturbed/stall.js';
import { interruptedKind } from './interrupted/interrupted.js';
import { jobKind } from './participants/job.js';
import { scheduleKind } from './participants/schedule.js';
import { serialKind } from './serial.js';
import { sigtermKind } from './sigterm.js';
import { startKind } from './start.js';
import { tokenKind } from './token.js';
import type { TrialKind } from './trial-kind.js';
import { webhookKind } from './webhook.js';

export const TRIAL_KINDS: readonly TrialKind[] = [
  serialKind,
  scheduleKind,
  concurrentKind,
  interruptedKind,
  startKind,
  burstKind,
  abortKind,
  sigtermKind,
  jobKind,
  webhookKind,
  stallKind,
  slowKind,
  leaseKind,
  outageKind,
  dropKind,
  downtimeKind,
  slowJobKind,
  droppedJobKind,
  tokenKind,
];
