/** Finds the lines at which a scripted step has failed. The scenario itself cannot read source maps. */
import type { Violation } from '../../src/core/run.js';
import { withSourceFiles } from './source-frames.js';

export function withStepLines(violation: Violation): Violation {
  if (violation.step?.stack === undefined) return violation;
  const { stack, filePattern = '\\S+', ...step } = violation.step;
  const frames = withSourceFiles(stack).replaceAll('\\', '/');
  const lines = new Set(frames.match(new RegExp(`${filePattern}:\\d+`, 'g')));
  return { ...violation, step: { ...step, lines: [...lines] } };
}
