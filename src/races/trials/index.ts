/** Every kind of trial. */
import { concurrentKind } from './concurrent/concurrent.js';
import { interruptedKind } from './interrupted/interrupted.js';
import { serialKind } from './serial.js';
import type { TrialKind } from './trial-kind.js';

export const TRIAL_KINDS: readonly TrialKind[] = [serialKind, concurrentKind, interruptedKind];
