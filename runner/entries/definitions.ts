/** Definitions of scenarios, invariants and faults by users. They complete what users leave out, and translate former names. */
import { type Fault, type FaultParams, judging, type JudgingFault, striking, type StrikingFault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import {
  type AcceptedInvariant,
  type AcceptedScenario,
  currentFault,
  currentInvariant,
  currentScenario,
  type FormerFaultFields,
} from './former-names.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import type { Seam } from '../../src/core/seams.js';
import type { WorldEvent } from '../../src/core/trace.js';

/** Fields that `defineScenario` completes. */
type Completed = 'budget' | 'convergenceMicros' | 'draw' | 'invariants' | 'offers' | 'parts' | 'serve' | 'summary';

/** A scenario as users write it. Fields with a usual value may be left out. */
export type ScenarioInput<Parts> = Omit<AcceptedScenario<Parts>, Completed> & Partial<Pick<AcceptedScenario<Parts>, Completed>>;

const CONVERGENCE_MICROS = 60_000_000;
const SKEW_MICROS_MAX = 500_000;
const DRIFT_PPM_MAX = 500;

/**
 * Defines a scenario. `Parts` are the parts of the program under test, which a known bug may replace. By default there are one server and
 * one client without drawn operations, faults may take down one server at a time, and everything must converge within a minute.
 */
export const defineScenario = <Parts = undefined>(scenario: ScenarioInput<Parts>): Scenario<Parts> =>
  currentScenario<Scenario<Parts>>({
    summary: scenario.id,
    offers: ['network', 'disk', 'process', 'clock', 'schedule', 'database'],
    invariants: [],
    parts: undefined as Parts,
    convergenceMicros: CONVERGENCE_MICROS,
    draw: () => ({ nodes: scenario.serve === undefined ? 0 : 1, clients: 1, operations: [] }),
    budget: (workload, chaosMicros) => ({
      nodes: serverIds(workload),
      downMax: 1,
      lyingDisksMax: 0,
      clockSkewMicrosMax: SKEW_MICROS_MAX,
      clockDriftPpmMax: DRIFT_PPM_MAX,
      chaosMicros,
    }),
    serve: () => Promise.resolve(),
    ...scenario,
  });

/** Defines an invariant, checked event by event. `Body` is the union of the events that its checker reads. */
export const defineInvariant = <Body extends ProgramEvent = ProgramEvent | WorldEvent>(invariant: AcceptedInvariant<Body>): Invariant =>
  currentInvariant(invariant);

/** Defines a fault that answers at a seam. */
export function defineFault<S extends Seam, Params extends FaultParams>(fault: JudgingFault<S, Params> & FormerFaultFields<Params>): Fault;
/** Defines a fault that acts on the world when its episode begins. */
export function defineFault<Params extends FaultParams>(fault: StrikingFault<Params> & FormerFaultFields<Params>): Fault;
export function defineFault<S extends Seam, Params extends FaultParams>(
  fault: (JudgingFault<S, Params> | StrikingFault<Params>) & FormerFaultFields<Params>,
): Fault {
  const current = currentFault(fault);
  return 'seam' in current ? judging(current.seam, current) : striking(current);
}
