/** Events of drills (`scenarios/drills/rig/`). */
import type { Sentences } from '../../core/trace.js';

export type DrillEvent =
  /** `breaks` has the ids of the invariants that the step violates on purpose. */
  | { readonly type: 'drill.step'; readonly drill: string; readonly step: string; readonly breaks: readonly string[] }
  | { readonly type: 'drill.end'; readonly step: string }
  /** `what` names the expectation within its step, and `given` has what the seed has chosen for it. Only one that is not met has `expected`. */
  | { readonly type: 'drill.expect'; readonly what: string; readonly given?: string; readonly seen: string; readonly expected?: string };

export const DRILL_SENTENCES: Sentences<DrillEvent> = {
  'drill.step': ({ drill, step }) => `begins the step '${step}' of the drill ${drill}`,
  'drill.end': ({ step }) => `ends the step '${step}'`,
  'drill.expect': ({ what, seen, expected }) => `checks ${what}: ${seen}${expected === undefined ? ', as expected' : ''}`,
};
