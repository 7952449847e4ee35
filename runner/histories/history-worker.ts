/** A thread that searches some keys of a history. */
import { checkHistory } from '../../src/checkers/histories/history-models.js';
import type { ShareAnswer, ShareOrder } from './check-in-threads.js';

export default function check({ model, file, invocations, bounds }: ShareOrder): ShareAnswer {
  const { result } = checkHistory(model, file, invocations, bounds);
  return result.verdict === 'no' ? { verdict: 'no' } : result;
}
