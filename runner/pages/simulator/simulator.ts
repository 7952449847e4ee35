/** Simulates a case in a worker of the page, and returns the source of the page that shows it. */
import type { Fault } from '../../../src/core/fault.js';
import type { KnownBug } from '../../../src/core/known-bug.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { simulate } from '../../../src/sim/simulate.js';
import { explain } from '../../../reports/explain.js';
import { pageSource } from '../../../reports/page/page-source.js';
import type { SimulationAnswer, SimulationOrder } from '../../../reports/page/simulation-order.js';
import type { EventDescriptions } from '../../../src/core/event-descriptions.js';
import { describerOf } from '../../runs/describer.js';

/** What a case may name. */
export interface SimulatorParts {
  readonly scenarios: readonly Scenario[];
  readonly faults: readonly Fault[];
  readonly bugs: readonly KnownBug[];
  readonly events?: EventDescriptions;
}

async function answerTo({ run, ...rest }: SimulationOrder, { scenarios, faults, bugs, events }: SimulatorParts): Promise<SimulationAnswer> {
  const scenario = scenarios.find(({ id }) => id === run.scenario);
  if (scenario === undefined) return { kind: 'refused', reason: `this page does not have the scenario '${run.scenario}'` };
  const bug = bugs.find(({ id }) => id === run.bug);
  await scenario.prepare?.();
  const simulated = await simulate(run, {
    scenario,
    faults,
    record: true,
    recorder: describerOf(scenario, events),
    ...(bug === undefined ? {} : { parts: bug.parts(scenario.parts) }),
  });
  const { verdict, violations, traceHash } = simulated.run;
  const source = pageSource({ ...simulated, ...rest, explanation: explain(simulated.run, simulated.trace) });
  return { kind: 'done', run: { verdict, violations, traceHash }, source };
}

/** The page that this worker belongs to. */
interface WorkerScope {
  onmessage: ((message: { readonly data: SimulationOrder }) => void) | null;
  postMessage(answer: SimulationAnswer): void;
}

export function serveSimulations(parts: SimulatorParts): void {
  const scope = globalThis as unknown as WorkerScope;
  // The simulation replaces globals while it runs, so these are read before.
  const post = scope.postMessage.bind(scope);
  scope.onmessage = ({ data }) => {
    answerTo(data, parts).then(post, (error: unknown) => post({ kind: 'refused', reason: String(error) }));
  };
}
