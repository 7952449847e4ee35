/** What the runs of a storm have checked, in words. */
import { smallModelWords } from './overview/sentences.js';
import type { StormChecks } from './storm-report.js';
import { counted, grouped } from './text.js';

const SPECS_MAX = 3;

/** `104 hold, 1 violated, 13 had nothing to check in any run`. Undefined without invariants. */
export function stormInvariantsText(checks: StormChecks): string | undefined {
  const { invariants } = checks;
  if (invariants.length === 0) return undefined;
  const violated = invariants.filter(({ runsViolated }) => runsViolated > 0).length;
  const unexercised = invariants.filter(({ runsExercised }) => runsExercised === 0).length;
  const holding = invariants.length - violated - unexercised;
  return [
    `${holding} ${holding === 1 ? 'holds' : 'hold'}`,
    ...(violated === 0 ? [] : [`${violated} violated`]),
    ...(unexercised === 0 ? [] : [`${unexercised} had nothing to check in any run`]),
  ].join(', ');
}

/** `2 853 checked against KelpieWAL and 10 more specs`. Undefined without specs. */
export function stormStepsText({ specs }: StormChecks): string | undefined {
  if (specs.length === 0) return undefined;
  const followed = specs.filter(({ steps }) => steps > 0);
  if (followed.length === 0) return `none: no run had a step of ${counted(specs.length, 'TLA+ spec')}`;
  const named = followed.slice(0, SPECS_MAX).map(({ module }) => module);
  const more = followed.length > named.length ? ` and ${counted(followed.length - named.length, 'more TLA+ spec')}` : '';
  const steps = followed.reduce((sum, spec) => sum + spec.steps, 0);
  const [before, behind] = smallModelWords(followed);
  return `${grouped(steps)} checked against ${before}${named.join(', ')}${more}${behind}`;
}
