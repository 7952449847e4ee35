/** A small case as the code of a test, for scenarios that can write their operations so. */
import { clockTime, printable } from '../../reports/text.js';
import type { Case } from '../../src/core/run.js';
import { operationKindOf, type Scenario } from '../../src/core/scenario.js';

/** A case that has not been shrunk has hundreds. */
const LINES_MAX = 60;

/** Empty for a case that is too long, or that has no such operation. */
export function caseCode({ workload }: Case, scenario: Scenario): string {
  const { operations } = workload;
  if (operations.every((operation) => operationKindOf(scenario, operation) === undefined)) return '';
  const lines = operations.flatMap((operation) => {
    const { client, atMicros, ...others } = operation;
    const code = operationKindOf(scenario, operation)?.code(operation) ?? [`// ${JSON.stringify(others)}`];
    return [`// c${client}, at ${clockTime(atMicros)} s`, ...code];
  });
  return lines.length > LINES_MAX ? '' : `\nThe case as code:\n${lines.map((line) => `  ${printable(line)}\n`).join('')}`;
}
