/** A preset is `composed` with few parts and one round. It has these in every seed, and chooses the acts of its troubles. */
import type { Micros, Random } from '../../src/core/ports.js';
import type { Operation } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { composed } from './composed.js';
import type { TroublePart, WorkloadPart } from './parts.js';
import { drawWork, type Plan, troubleOf } from './plan.js';
import { SHORT_KNOBS } from './settings.js';
import { randomFaults } from './troubles/generated.js';

/** An operation of the operator, without its id and client. */
export type Step = Pick<Operation, 'kind' | 'atMicros'>;

export interface Preset
  extends Pick<Scenario, 'id' | 'summary' | 'offers' | 'knobs' | 'faultFactor' | 'network'>,
    Partial<Pick<Scenario, 'invariants'>>,
    Required<Pick<Scenario, 'sometimes' | 'chaosMicros'>> {
  /** Each seed picks one value of each of these two lists. */
  readonly nodes: readonly number[];
  readonly memberships?: readonly Plan['membership'][];
  readonly workloads: readonly WorkloadPart[];
  /** The acts of troubles, and any operations of workloads that lead to the moments at which they aim. */
  drawSteps(random: Random, nodes: number, chaosMicros: Micros): readonly Step[];
}

const CLIENTS = 2;
const OPERATOR = CLIENTS + 1;

export const act = <Act extends object>({ name }: TroublePart<Act>, atMicros: Micros, fields: NoInfer<Act>): Step => ({
  kind: name,
  atMicros,
  ...fields,
});

export function preset(design: Preset): Scenario {
  const { nodes: sizes, memberships = [undefined], workloads, drawSteps, ...options } = design;
  const { offers, faultFactor = 1 } = options;
  const knobs = { ...SHORT_KNOBS, ...options.knobs };
  return {
    ...composed,
    ...options,
    knobs,
    aimsAt: [],
    rounds: [1],
    draw(random, chaosMicros): Plan {
      const nodes = random.fork('nodes').pick(sizes);
      const membership = random.fork('membership').pick(memberships);
      const work = drawWork(random, workloads, { nodes, clients: CLIENTS, work: 2, actorsMax: 4, rounds: 1, workMicros: chaosMicros });
      const steps = drawSteps(random.fork('steps'), nodes, chaosMicros).map((step, nth) => ({
        ...step,
        // The check of a stored case would take ids that begin with a letter for a fixed set of names.
        op: `${OPERATOR}-${nth}`,
        client: OPERATOR,
        atMicros: Math.min(step.atMicros, chaosMicros - 1),
      }));
      return {
        nodes,
        clients: OPERATOR,
        isShipped: false,
        readsBeforeRestart: true,
        ...(membership !== undefined && { membership }),
        troubles: [randomFaults.name, ...new Set(steps.flatMap((step) => troubleOf(step)?.name ?? []))],
        operations: [...work, ...steps].toSorted((a, b) => a.atMicros - b.atMicros),
      };
    },
    optionsFor: (workload) => ({ ...composed.optionsFor?.(workload), knobs, offers, faultFactor }),
  };
}
