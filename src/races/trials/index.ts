/** Every kind of trial. */
import { abortKind } from './abort.js';
import { burstKind } from './burst.js';
import { concurrentKind } from './concurrent/concurrent.js';
import { interruptedKind } from './interrupted/interrupted.js';
import { jobKind } from './participants/job.js';
import { scheduleKind } from './participants/schedule.js';
import { serialKind } from './serial.js';
import { sigtermKind } from './sigterm.js';
import { stallKind } from './stall.js';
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
  tokenKind,
];
