/** Makes the case that a search explores: the small workload of a scenario, in a world without randomness. */
import type { Budget } from '../../../src/core/seams.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { COMMIT_FATES, type ChosenCommit, type CommitFate, chosenCommits } from '../../../faults/database/chosen-commits.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Case, FaultDraw } from '../../../src/core/run.js';
import { plainNetworkOf } from '../../cases/plain-world.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { HASH_VERSION } from '../../../src/core/trace.js';
import { searchedSettings } from '../../cases/searched-settings.js';

/** Times are rounded up to this grid, so that all events that could race are ready together. */
const LOCKSTEP_MICROS: Micros = 50_000;

export interface SmallCaseOptions {
  readonly bug?: string;
  /** Commits that may fail, have an unknown result or end their process. */
  readonly faults: number;
}

const hasSmallCase = (scenario: Scenario): boolean => scenario.small !== undefined;

/** Throws UsageError for a scenario that has no small case, naming those that have one. */
export function smallCase(
  scenario: Scenario,
  scenarios: readonly Scenario[],
  { bug, faults }: SmallCaseOptions,
): { readonly run: Case; readonly readyMicros: Micros } {
  if (scenario.small === undefined) {
    const others = scenarios.filter(hasSmallCase).map(({ id }) => id);
    const instead =
      others.length === 0 ? `explore takes scenarios with a 'small' case; try 'kelpie-dst storm'` : `choose one of ${others.join(', ')}`;
    throw new UsageError(`scenario '${scenario.id}' has no small case to explore; ${instead}`);
  }
  const { workload, chaosMicros, readyMicros, seed } = scenario.small();
  const knobs = Object.fromEntries(Object.entries(scenario.knobs ?? {}).map(([name, { normal }]) => [name, normal]));
  const run: Case = {
    version: 1,
    hashVersion: HASH_VERSION,
    seed,
    scenario: scenario.id,
    profile: 'none',
    ...(bug === undefined ? {} : { bug }),
    strategy: { kind: 'fifo' },
    quantumMicros: LOCKSTEP_MICROS,
    faults: [],
    network: plainNetworkOf(scenario),
    workload,
    knobs,
    chaosMicros,
    ...searchedSettings(scenario, seed, workload, chaosMicros),
  };
  if (faults === 0 || !scenario.offers.includes('database')) return { run, readyMicros };
  const nodes = [...new Set([...scenario.budget(workload, chaosMicros).nodes, ...(scenario.clientHosts ?? [])])];
  if (nodes.length === 0) return { run, readyMicros };
  const script = scripted(nodes, chaosMicros, []);
  return { run: { ...run, faults: [script] }, readyMicros };
}

/** The fault is part of every run, also without scripted commits, so that a failing case has the same events as the run that found it. */
const scripted = (nodes: readonly NodeId[], chaosMicros: Micros, commits: readonly ChosenCommit[]): FaultDraw => ({
  id: chosenCommits.id,
  label: `${chosenCommits.id}#1`,
  params: { startMicros: 0, durationMicros: chaosMicros, nodes, commits },
});

/** The outcomes of a commit that the fault budget allows for its sender. */
export function fatesOf({ downMax, nodes }: Budget, sender: NodeId): readonly CommitFate[] {
  const mayCrash = downMax > 0 && nodes.includes(sender);
  return COMMIT_FATES.filter((fate) => mayCrash || !fate.startsWith('crash'));
}

/** The case that repeats the choices of a search. */
export function chosenCase(run: Case, decisions: readonly number[], commits: readonly ChosenCommit[]): Case {
  // After the last deviation, a replay takes the default choice anyway.
  const length = decisions.findLastIndex((decision) => decision > 0) + 1;
  return {
    ...run,
    strategy: { kind: 'replay', decisions: decisions.slice(0, length) },
    faults: run.faults.map((fault) => ({ ...fault, params: { ...fault.params, commits } })),
  };
}
