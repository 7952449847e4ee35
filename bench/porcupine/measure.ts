/** A process that measures the search on the operations that `compare.ts` wrote. Arguments: the file and the number of checks. */
import { readFileSync } from 'node:fs';
import { checkLinearizability } from '../../src/checkers/linearizability/checker.js';
import { kvModel } from '../../src/checkers/linearizability/object-models.js';
import type { Workload } from './workloads.js';

export interface Measured {
  /** One for each history. */
  readonly verdicts: readonly string[];
  /** Processor time of all threads, for each check of all histories. */
  readonly micros: readonly number[];
}

const [file = '', checks] = process.argv.slice(2);
const workload = JSON.parse(readFileSync(file, 'utf8')) as Workload;
// JSON has no fields that are undefined, and the operations of `check-history` have them.
const histories = workload.histories.map((history) =>
  history.map(({ client, input, call, end, output }) => ({ client, input, call, end, output })),
);
const model = { ...kvModel, initial: () => workload.initial };
let verdicts: readonly string[] = [];
globalThis.gc?.();
const micros = Array.from({ length: Number(checks) }, () => {
  const before = process.cpuUsage();
  verdicts = histories.map((history) => checkLinearizability(history, model).verdict);
  const { user, system } = process.cpuUsage(before);
  return user + system;
});
console.log(JSON.stringify({ verdicts, micros } satisfies Measured));
