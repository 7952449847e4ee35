/** The error with which a test fails. Its stack is that of the user's failing code, so the test runner prints a code frame. */
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import { authorOfFile, FRAME, PLATFORM } from '../../src/node/call-sites.js';
import { withRealPaths } from '../../src/sim/hosts/stack-paths.js';
import type { Simulated } from '../../src/sim/simulate-options.js';
import { stackAt } from '../../src/simulation-api/checks.js';

function isShown(line: string): boolean {
  const file = FRAME.exec(line.trim())?.[2];
  return file !== undefined && authorOfFile(file) !== PLATFORM;
}

/** The lines of a stack without those of Node and the simulator. */
export const usersFrames = (stack = ''): readonly string[] => stack.split('\n').filter(isShown);

function framesOf({ run, trace }: Simulated): readonly string[] {
  const place = run.violations[0]?.place;
  const stack = place === undefined ? run.reason : withRealPaths(stackAt(place) ?? '');
  const frames = usersFrames(stack);
  const line = trace.findLast((event) => event.source !== undefined)?.source;
  return frames.length > 0 || line === undefined ? frames : [`    at ${line}`];
}

export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';

  constructor(message: string, failed: Simulated) {
    super(withoutSecrets(message));
    this.stack = [`${this.name}: ${this.message}`, ...framesOf(failed)].join('\n');
  }
}
