/** What one run plays. A saved case has it in its workload, so fields may be added here, and never changed. */
import { z } from 'zod';
import { type Habits, HABITS } from './habits.js';
import { type Rules, RULES } from './judge/rules.js';
import type { Trial } from './trial.js';
import { PLAYERS } from './trials/lookup.js';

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
  return { trial, habits: reachesLimit && habits.hasSetup === true ? { ...habits, usesSnapshot: false } : habits };
}
