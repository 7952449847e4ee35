/** One run of a search: the small case with a chosen schedule and chosen outcomes of its commits. */
import { type ChosenCommit, chosenCommits, fateVerdict } from '../../../faults/database/chosen-commits.js';
import type { Fault } from '../../../src/core/fault.js';
import { judging } from '../../../src/core/fault.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { type AdvisedCaveat, caveatFor } from '../../../src/core/option-advice.js';
import type { Case, Caveat } from '../../../src/core/run.js';
import { type DecisionPoint, Exploration } from '../../../src/sim/kernel/explorer.js';
import { type CaseVerdict, verdictOf } from '../../runs/case-verdict.js';
import { ChaosWatch } from '../../runs/chaos-watch.js';
import { EffectsHash } from '../../runs/effects.js';
import { type Refusal, simulateCase, type Watching } from '../../runs/simulate-case.js';
import { chosenCase, fatesOf } from './small-case.js';
import type { StateTable } from './state-table.js';
import { type Catalogue, isBuiltIn } from '../../../src/core/catalogue.js';
import type { Search } from './search.js';

export type { Search };

/** What one run found. */
export interface Explored {
  /** Decisions that have alternatives, including those of the given choices. */
  readonly points: readonly DecisionPoint[];
  /** The run ended early, in a state that an earlier batch had reached. Its verdict means nothing then. */
  readonly isCut: boolean;
  /** Decisions from the time when nodes were ready to the end of the chaos phase, and how many of them were varied. */
  readonly decisions: number;
  readonly branches: number;
  readonly events: number;
  readonly verdict: CaseVerdict;
  /** Empty for a run that ended early. */
  readonly caveats: readonly Caveat[];
  /** The case that repeats a failing run. */
  readonly failing?: Case;
}

const OUTLASTS_CHAOS: AdvisedCaveat = {
  id: 'explore/timeout',
  text: 'The simulation took longer than its time limit, and later decisions were not varied.',
  optionAdvice: 'Raise timeoutMs (in a scenario, chaosMicros).',
};

/** @param table states that were searched; when undefined, no run ends early. */
export async function exploreRun(
  { run, depth, readyMicros, faults }: Search,
  choices: readonly number[],
  catalogue: Catalogue,
  table: StateTable | undefined,
  watching: Watching = {},
): Promise<Explored | Refusal> {
  const scenario = catalogue.scenarios.find(({ id }) => id === run.scenario);
  if (scenario === undefined) return `the catalogue has no scenario '${run.scenario}'`;
  const exploration = new Exploration({
    choices,
    readyMicros,
    depth,
    isSearched: (state, decisionsLeft) => table?.has(state, decisionsLeft) === true,
    readTypes: scenario.invariants.map(({ eventTypes }) => eventTypes),
  });
  const commits: ChosenCommit[] = [];
  const choosing = choosingCommits(run, scenario, exploration, faults, commits);
  const registry = catalogue.faults.map((fault) => (fault.id === choosing.id ? choosing : fault));
  const effects = new EffectsHash();
  const chaos = new ChaosWatch(run, scenario);
  const { listeners = [] } = watching;
  const simulated = await simulateCase(
    run,
    { ...catalogue, faults: registry },
    { ...watching, explorer: exploration, listeners: [...listeners, effects.listener, (event) => chaos.event(event)] },
  );
  if (typeof simulated === 'string') return simulated;
  exploration.end();
  const { isCut, points, decisions, branches, indexes } = exploration;
  const verdict = verdictOf(simulated.run, effects.digest());
  const { caveats = [] } = simulated.run;
  return {
    points,
    isCut,
    decisions,
    branches,
    events: simulated.run.events,
    verdict,
    caveats: isCut ? [] : [...caveats, ...(chaos.isOutlasted ? [caveatFor(OUTLASTS_CHAOS, isBuiltIn(catalogue, run.scenario))] : [])],
    ...(isCut || verdict.verdict === 'pass' ? {} : { failing: chosenCase(run, indexes, commits) }),
  };
}

/** The scripted fault, but the search chooses each outcome, and `chosen` records it. */
function choosingCommits(run: Case, scenario: Scenario, exploration: Exploration, most: number, chosen: ChosenCommit[]): Fault {
  const budget = scenario.budget(run.workload, run.chaosMicros);
  return judging<'database', Parameters<typeof chosenCommits.shrink>[0]>('database', {
    ...chosenCommits,
    judge(event, params) {
      const { nodes } = params as unknown as { readonly nodes: readonly string[] }; // made by `smallCase`
      if (event.commit === undefined || chosen.length >= most || !nodes.includes(event.node)) return undefined;
      const fates = fatesOf(budget, event.node);
      const fate = fates[exploration.chooseFault(fates.length + 1) - 1];
      if (fate === undefined) return undefined;
      chosen.push({ commit: event.commit, fate });
      return fateVerdict(fate);
    },
  });
}
