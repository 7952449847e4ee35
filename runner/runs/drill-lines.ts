/** Finds the lines at which the step of a drill has failed. The drill itself cannot read source maps. */
import type { Violation } from '../../src/core/run.js';
import { withSourceFiles } from './source-frames.js';

/** The rig only passes an expectation on. */
const STEP_LINE = /scenarios\/drills\/(?!rig\/)[\w/-]+\.ts:\d+/g;

export function withDrillLines(violation: Violation): Violation {
  if (violation.step?.stack === undefined) return violation;
  const { stack, ...step } = violation.step;
  const lines = new Set(withSourceFiles(stack).replaceAll('\\', '/').match(STEP_LINE));
  return { ...violation, step: { ...step, lines: [...lines] } };
}
