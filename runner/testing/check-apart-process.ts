/** The process that `check-apart.ts` starts. */
import { once } from 'node:events';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { onlyScenario, openProject } from '../cases/project.js';
import { checkOf } from './check.js';
import type { CheckAnswer, CheckOrder } from './check-apart.js';
import { commandOf } from './runner-command.js';

keepStandIns();
const [{ scenario, options, file, words }] = (await once(process, 'message')) as [CheckOrder];
// The test runner may give up first.
process.once('disconnect', () => process.exit());
let answer: CheckAnswer = {};
try {
  await checkOf(
    'check',
    onlyScenario(await openProject([scenario])),
    options,
    true,
  )({ file, again: (seed) => commandOf(words, file, seed) });
} catch (error) {
  const { name, message, stack } = error as Error;
  answer = { error: { name, message, stack } };
}
process.send?.(answer, () => process.exit());
