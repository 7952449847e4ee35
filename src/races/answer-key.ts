/** What finds the verdict that a case with a real server was saved with. */
import type { Workload } from '../core/run.js';
import { failsByProtocol } from './judge/statuses.js';
import { asKeyed, type Observation, type Result } from './observation.js';

/** In the workload of a case whose verdict was saved under another plan than it has now. */
interface AnswerKey {
  readonly plan: unknown;
  /** Whether the key says of each result if its body is a rejection, and not only of those that the description declares. */
  readonly hasMeanings: boolean;
}

function onlyDeclared(result: Result): Result {
  const { failsInBody, ...rest } = result;
  return failsInBody === true && !failsByProtocol(result.body) ? result : rest;
}

export function answerKeyOf(workload: Workload, observation: Observation): string {
  const { plan, hasMeanings } = (workload['answerKey'] as AnswerKey | undefined) ?? { plan: workload['plan'], hasMeanings: false };
  return JSON.stringify([plan, hasMeanings ? asKeyed(observation) : asKeyed(observation, onlyDeclared)]);
}
