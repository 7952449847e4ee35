/** Runs one trial in this thread, and notes what its last fault did and at which steps another one could follow. */
import type { Catalogue } from '../../../src/core/catalogue.js';
import { impactIn } from '../../../src/core/fault-impact.js';
import type { NodeId } from '../../../src/core/ports.js';
import type { Step } from '../../../src/core/steps.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { verdictOf } from '../../runs/case-verdict.js';
import { ChaosWatch } from '../../runs/chaos-watch.js';
import { type Refusal, simulateCase, type Watching } from '../../runs/simulate-case.js';
import type { Observed, SeenStep, Trial, Unsynced } from './crash-points.js';

export class TrialWatch {
  readonly #trial: Trial;
  /** By host, label and site. */
  readonly #steps = new Map<string, SeenStep & { readonly occurrences: number[] }>();
  readonly #otherHosts = new Set<NodeId>();
  /** The hosts of the faults that have begun and not healed, by label. */
  readonly #faulted = new Map<string, NodeId>();
  /** The last incarnation of each host that has sent anything. */
  readonly #sent = new Map<NodeId, number>();
  readonly #chaos: ChaosWatch;
  #stepsOutsideChaos = 0;
  #fault: Observed['fault'];
  /** From the beginning of the last fault to the next step. */
  #isStriking = false;
  #unsynced: Unsynced = { writes: 0, names: 0 };

  constructor(trial: Trial, chaos: ChaosWatch) {
    this.#chaos = chaos;
    this.#trial = trial;
    this.#fault = trial.run.faults.length === 0 ? 'applied' : 'missed';
  }

  event(event: TraceEvent): void {
    this.#chaos.event(event);
    const { node, body } = event;
    const { faults } = this.#trial.run;
    if (body.type === 'fault' && 'label' in body && 'action' in body) {
      const fault = faults.find(({ label }) => label === body.label);
      if (fault?.before === undefined) return;
      if (body.action === 'heals') this.#faulted.delete(fault.label);
      if (body.action !== 'begins') return;
      this.#faulted.set(fault.label, fault.before.host);
      if (fault !== faults.at(-1)) return;
      this.#isStriking = true;
      // The world decides whether a host may go down. An isolation always begins.
      this.#fault = impactIn(event).disturbs.includes('network') ? 'applied' : 'refused';
    }
    if (!this.#isStriking) return;
    if ((body.type === 'kill' || body.type === 'pause') && node === faults.at(-1)?.before?.host) this.#fault = 'applied';
    if (body.type === 'disk' && 'operations' in body && 'names' in body) {
      this.#unsynced = { writes: Number(body.operations), names: Number(body.names) };
    }
  }

  step({ host, step, occurrence, incarnation, operation, site }: Step): void {
    const { run, servers, listsSteps } = this.#trial;
    this.#isStriking = false;
    if (!servers.includes(host)) return void this.#otherHosts.add(host);
    const isStartup = incarnation > 1 && this.#sent.get(host) !== incarnation;
    if (operation.kind === 'send') this.#sent.set(host, incarnation);
    if (!this.#chaos.isChaos) return void this.#stepsOutsideChaos++;
    if (!listsSteps || this.#fault !== 'applied' || !this.#mayFall(host)) return;
    const key = `${host}\n${step}\n${site?.() ?? ''}`;
    const seen = this.#steps.get(key);
    if (seen === undefined) this.#steps.set(key, { host, step, occurrences: [occurrence], isStartup });
    else if (run.faults.length === 0) seen.occurrences.push(occurrence);
  }

  /** The world does not count isolated hosts as down, so this is checked here. */
  #mayFall(host: NodeId): boolean {
    let others = 0;
    for (const faulted of this.#faulted.values()) if (faulted !== host) others++;
    return others < this.#trial.downMax;
  }

  observed(): Omit<Observed, 'verdict' | 'timeouts' | 'caveats'> {
    return {
      fault: this.#fault,
      unsynced: this.#unsynced,
      steps: [...this.#steps.values()],
      otherHosts: [...this.#otherHosts],
      stepsOutsideChaos: this.#stepsOutsideChaos,
      outlastsChaos: this.#chaos.isOutlasted,
    };
  }
}

/** Rejects if an assertion of the simulator fails. */
export async function observeTrial(
  trial: Trial,
  catalogue: Catalogue,
  watching: Pick<Watching, 'onProgress' | 'keepAlive'> = {},
): Promise<Observed | Refusal> {
  const scenario = catalogue.scenarios.find(({ id }) => id === trial.run.scenario);
  const watch = new TrialWatch(trial, new ChaosWatch(trial.run, scenario));
  const simulated = await simulateCase(trial.run, catalogue, {
    ...watching,
    listeners: [(event) => watch.event(event)],
    onStep: (step) => watch.step(step),
  });
  if (typeof simulated === 'string') return simulated;
  const { run, timeouts = [] } = simulated;
  return { ...watch.observed(), verdict: verdictOf(run), timeouts, caveats: run.caveats ?? [] };
}
