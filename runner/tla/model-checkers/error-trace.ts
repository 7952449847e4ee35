/** Shows a counterexample as its states, each with what changed. */
import type { CheckResult } from './model-checker.js';
import { shownValue, valueText } from './tla-value.js';
import type { TlaState } from '../../../src/core/tla.js';

/** A state of a counterexample as plain JSON. */
export interface ErrorState {
  /** The action that led to the state; null for the first state, and for an action without a name. */
  readonly action: string | null;
  readonly state: TlaState;
  /** Variables whose values differ from the state before; all in the first one. */
  readonly changed: readonly string[];
}

/** A counterexample. After its last state, one of a temporal property returns to an earlier state, or stays where it is. */
export interface ErrorTrace {
  readonly states: readonly ErrorState[];
  /** Index of the state to which the last one returns; the last one itself if nothing happens any more. Null without a loop. */
  readonly backTo: number | null;
  /** The action that returns to it. */
  readonly backBy: string | null;
}

export function errorTraceOf({ trace, loop }: Pick<CheckResult, 'trace' | 'loop'>): ErrorTrace {
  const states = trace.map(({ action, state }, at) => {
    const before = trace[at - 1]?.state;
    const changed = Object.keys(state)
      .sort()
      .filter((name) => before === undefined || valueText(before[name] ?? false) !== valueText(state[name] ?? false));
    return { action: action?.label ?? null, state, changed };
  });
  return { states, backTo: loop?.to ?? null, backBy: loop?.action?.label ?? null };
}

/** One paragraph for each state. */
export function errorTraceText({ states, backTo, backBy }: ErrorTrace): string {
  const lines = states.flatMap(({ action, state, changed }, at) => [
    `  ${String(at + 1).padStart(3)} ${at === 0 ? 'initial state' : (action ?? 'a step without a name')}`,
    ...(changed.length === 0
      ? ['        nothing changes']
      : changed.map((name) => `        ${name} = ${shownValue(state[name] ?? false)}`)),
  ]);
  if (backTo === states.length - 1 && backBy === null) lines.push('      and nothing happens any more');
  else if (backTo !== null) lines.push(`      and back to state ${backTo + 1}${backBy === null ? '' : ` by ${backBy}`}, again and again`);
  return lines.map((line) => `${line}\n`).join('');
}
