/** Which steps of servers a storm has seen, and which kinds of fault came directly before each. Replicas count as one host. */
import { actionOfFault } from '../../../faults/step-actions.js';
import { choosesSteps } from '../../../faults/step-choosers.js';
import type { StepFigures } from '../../../reports/storm-report.js';
import type { Case } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { Step, StepAddress } from '../../../src/core/steps.js';
import type { TraceListener } from '../../../src/core/trace.js';
import { modeOf } from '../../../src/core/scenario-mode.js';
import { faults as allFaults } from '../../../faults/index.js';
import { killsOnly } from '../../../src/core/fault.js';

const KINDS = ['seen', 'crashed', 'paused', 'isolated'] as const;
type Kind = (typeof KINDS)[number];

/** Names of steps, such as `shop: open a.paid > sync a.paid`. */
export type StepSightings = { readonly [K in Kind]?: readonly string[] | undefined };

const KIND_OF = { kill: 'crashed', 'power-loss': 'crashed', pause: 'paused', isolate: 'isolated' } as const;

const nameOf = ({ host, step }: StepAddress): string => `${host.replace(/\d+/g, '#')}: ${step}`;

interface StepObservers {
  readonly onStep: (step: Step) => void;
  readonly listener: TraceListener;
}

/** Watches the runs of one batch. Each result names only what the batch has not named before, so that results stay small. */
export class StepWatch {
  readonly #named = new Set<string>();
  #steps: Step[] = [];

  /** Undefined for a case without faults at steps, which runs faster unobserved. */
  observersOf({ faults, workload, chaosMicros }: Case, scenario: Scenario): StepObservers | undefined {
    this.#steps = [];
    if (!faults.some((fault) => choosesSteps(fault) || (fault.before ?? fault.stepWeight) !== undefined)) return undefined;
    const { nodes } = scenario.budget(workload, chaosMicros);
    const seen = new Map(nodes.map((node) => [node, new Set<string>()]));
    const isLedByClient = modeOf(scenario).phasesLedBy === 'client';
    let isOpenToFaults = !isLedByClient;
    return {
      onStep: (step) => {
        const labels = seen.get(step.host);
        if (!isOpenToFaults || labels === undefined || labels.has(step.step)) return;
        labels.add(step.step);
        this.#steps.push(step);
      },
      listener: ({ body }) => {
        // No fault can act in the setup or the final reads of a workload.
        if (isLedByClient && body.type === 'phase' && 'phase' in body) isOpenToFaults = body.phase === 'chaos';
      },
    };
  }

  /** @param ran the case of the result of the run. */
  sightings({ scenario, faults }: Case): StepSightings | undefined {
    const found: { [K in Kind]?: string[] } = {};
    const add = (kind: Kind, step: StepAddress): void => {
      const name = nameOf(step);
      const key = `${scenario} ${kind} ${name}`;
      if (!this.#named.has(key)) (found[kind] ??= []).push(name);
      this.#named.add(key);
    };
    for (const step of this.#steps) add('seen', step);
    for (const { id, before } of faults) {
      const action = actionOfFault(id) ?? (allFaults.some((fault) => fault.id === id && killsOnly(fault)) ? 'kill' : undefined);
      const isReached = this.#steps.some(({ host, step }) => host === before?.host && step === before.step);
      if (before !== undefined && action !== undefined && isReached) add(KIND_OF[action], before);
    }
    return Object.keys(found).length === 0 ? undefined : found;
  }
}

export class StepTally {
  readonly #names: Readonly<Record<Kind, Set<string>>> = { seen: new Set(), crashed: new Set(), paused: new Set(), isolated: new Set() };

  /** @param prefix tells the scenarios of a storm apart. */
  add(sightings: StepSightings | undefined, prefix: string): void {
    for (const kind of KINDS) for (const name of sightings?.[kind] ?? []) this.#names[kind].add(prefix + name);
  }

  /** Undefined if no run had faults at steps. */
  figures(): StepFigures | undefined {
    const { seen, crashed, paused, isolated } = this.#names;
    if (seen.size === 0) return undefined;
    const neverHit = [...seen].filter((name) => !crashed.has(name) && !paused.has(name) && !isolated.has(name)).sort();
    return { seen: seen.size, crashed: crashed.size, paused: paused.size, isolated: isolated.size, neverHit };
  }
}
