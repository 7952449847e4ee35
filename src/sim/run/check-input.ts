/** Checks a case and its scenario, so that no run passes only because nothing happened in it. */
import type { RunnableScenario } from '../../core/scenario.js';
import type { RunnableFault } from '../../core/fault.js';
import type { Case } from '../../core/run.js';
import { UsageError } from '../../core/usage-error.js';
import { modeOf } from '../../core/scenario-mode.js';

const isWhole = (value: unknown, min: number): value is number => Number.isSafeInteger(value) && (value as number) >= min;

/** Throws UsageError, naming the field, for a workload or budget that contradicts itself. */
export function checkInput(run: Case, scenario: RunnableScenario, faults: readonly RunnableFault[]): void {
  const { workload } = run;
  const refuse = (field: string, why: string): never => {
    throw new UsageError(`scenario '${scenario.id}': ${field} ${why}`);
  };
  if (!isWhole(scenario.convergenceMicros, 1)) {
    refuse('convergenceMicros', `must be a whole number of microseconds above 0, not ${String(scenario.convergenceMicros)}`);
  }
  if (!isWhole(workload.nodes, 0)) refuse('workload.nodes', `must be a whole number from 0, not ${String(workload.nodes)}`);
  if (!isWhole(workload.clients, 0)) refuse('workload.clients', `must be a whole number from 0, not ${String(workload.clients)}`);
  if (!Array.isArray(workload.operations))
    refuse('workload.operations', 'must be a list; it may be empty if clients choose their operations themselves');
  for (const [index, { client, atMicros }] of workload.operations.entries()) {
    const field = `workload.operations[${index}]`;
    if (!isWhole(client, 1) || client > workload.clients) {
      refuse(`${field}.client`, `is ${String(client)}, but there are only clients 1 to ${workload.clients}`);
    }
    if (!isWhole(atMicros, 0)) refuse(`${field}.atMicros`, `must be a whole number of microseconds from 0, not ${String(atMicros)}`);
  }
  for (const invariant of scenario.invariants) {
    const { id, eventTypes } = invariant;
    if (typeof invariant.start !== 'function') refuse(`start of invariant '${id}'`, 'must be a function that returns { observe }');
    if (typeof eventTypes === 'string') refuse(`eventTypes of invariant '${id}'`, `must be an array, such as ['${String(eventTypes)}']`);
  }
  const known = new Map(faults.map((fault) => [fault.id, fault]));
  for (const { id, label, params } of run.faults) {
    const wrong = known.get(id)?.check?.(params);
    if (wrong !== undefined) refuse(`fault '${label}'`, `has invalid parameters: ${wrong}`);
  }
}

/** Throws UsageError for a budget with servers that the workload does not have. */
export function checkBudget(run: Case, scenario: RunnableScenario, nodes: readonly string[]): void {
  if (modeOf(scenario).serversStartedBy === 'scenario') return;
  const servers = Array.from({ length: run.workload.nodes }, (_, index) => `n${index + 1}`);
  if (nodes.length === servers.length && nodes.every((node) => servers.includes(node))) return;
  throw new UsageError(
    `scenario '${scenario.id}': the budget names the servers ${nodes.join(', ') || 'none'}, and the workload has ${servers.join(', ') || 'none'}; both must be the same`,
  );
}
