/** What one run plays. A saved case has it in its workload, so fields may be added here, and never changed. */
import { z } from 'zod';
import { type Habits, HABITS } from './habits.js';
import { type Rules, RULES } from './judge/rules.js';
import { setupPointIn } from './setup-points.js';
import type { Trial } from './trial.js';
import { playerOf, PLAYERS } from './trials/lookup.js';

const DELAY_MS = 11;

export interface Plan {
  readonly trial: Trial;
  readonly habits: Habits;
  /** With these, the run judges its outcome and fails like any simulation. */
  readonly rules?: Rules | undefined;
}

export const PLAN: z.ZodType<Plan> = z.strictObject({
  trial: z.union(PLAYERS.map(({ schema }) => schema)),
  habits: HABITS,
  rules: RULES.optional(),
});

/** The setup may have put a limit into the memory of the app, so trials that go to a limit make the whole setup. */
export function planFor(trial: Trial, habits: Habits): Plan {
  const reachesLimit = trial.before.length > 0 || 'endsAtChange' in trial;
  const needsSetup = (reachesLimit && habits.hasSetup === true) || playerOf(trial).needsSetup === true;
  const setupPoint = setupPointIn(trial.before);
  if (setupPoint !== undefined) return { trial, habits: { ...habits, usesSnapshot: false, setupPoint } };
  return { trial, habits: needsSetup ? { ...habits, usesSnapshot: false } : habits };
}

/** Every second sample of a serial trial is slow, as a request is that waits for another. */
export function sampleOf(plan: Plan, nth: number): Plan {
  return plan.trial.kind === 'serial' && nth % 2 === 1 ? { ...plan, habits: { ...plan.habits, delayMs: DELAY_MS } } : plan;
}
