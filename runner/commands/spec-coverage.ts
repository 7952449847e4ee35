/** `spec coverage`: shows how much of each spec a storm visits, and what it never reaches. */
import type { InferredOptionTypes } from 'yargs';
import { EXIT } from '../../src/core/run.js';
import { counted } from '../../reports/text.js';
import { openProject } from '../cases/project.js';
import { exploreFirst } from '../tla/conformance/explore-first.js';
import { leastVisited, type VisitedWhere } from '../tla/conformance/unreached.js';
import { VisitCounts } from '../tla/conformance/visits.js';
import type { Help, NamedCommand } from './command.js';
import { JSON_FLAG, WORKERS_FLAG, once, wholeNumber, workersOf } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { parseSeed } from '../cases/seed.js';
import type { Plan } from '../campaigns/storm/plan.js';
import { runStorm } from '../campaigns/storm/storm.js';
import { whyNoGraph } from '../tla/conformance/trackers.js';
import { UsageError } from '../../src/core/usage-error.js';
import { cachedGraph } from '../tla/model-checkers/graph-cache.js';
import type { Spec } from '../tla/model-checkers/spec-catalogue.js';
import type { StateGraph } from '../tla/model-checkers/state-graph.js';
import { formatState } from '../tla/model-checkers/tla-value.js';
import { mappingsOf, projectWithSpecs, specsAsked, specsOfMappings } from '../cases/spec-names.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printJson, printText } from '../output/print.js';
import { printBuiltInNotice } from './built-in-notice.js';
import type { TlaState } from '../../src/core/tla.js';
import { DEFAULT_SCENARIO } from '../cases/built-in.js';
import type { Stopped } from '../campaigns/storm/storm-options.js';

const SEEDS_DEFAULT = 200;
const SEEDS_MAX = 100_000_000;
/** States and values shown for one module; the JSON document has all of them. */
const STATES_SHOWN_MAX = 2;
const VALUES_SHOWN_MAX = 6;

const COVERAGE_FLAGS = {
  scenario: {
    type: 'string',
    array: true,
    requiresArg: true,
    describe: `A file that exports simulations, or the id of a scenario; can be repeated; by default those with a spec of your own, or ${DEFAULT_SCENARIO}`,
  },
  seeds: { type: 'string', describe: `Number of seeds, each run in every scenario; ${SEEDS_DEFAULT} by default`, coerce: once('seeds') },
  from: { type: 'string', describe: 'First seed; 0 by default', coerce: once('from') },
  workers: WORKERS_FLAG,
  json: JSON_FLAG,
} as const;

type CoverageArguments = InferredOptionTypes<typeof COVERAGE_FLAGS> & { names: string[] | undefined };

const COVERAGE_HELP: Help<keyof typeof COVERAGE_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'seeds', 'from', 'workers'],
    Output: ['json'],
  },
  common: ['scenario', 'seeds', 'json'],
  examples: [
    ['spec coverage --seeds 1000', 'a thousand seeds of the whole cluster'],
    ['spec coverage wal --json', 'with every state that no run visited'],
  ],
};

export const specCoverageCommand: NamedCommand<CoverageArguments> = {
  command: 'coverage [names..]',
  describe: 'Run a storm, and show how much of each spec it visits and what it never reaches',
  flags: COVERAGE_FLAGS,
  help: COVERAGE_HELP,
  builder: (yargs) =>
    yargs
      .positional('names', { type: 'string', array: true, describe: 'Specs, such as KelpieWAL or wal; all by default' })
      .options(COVERAGE_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => coverage(args, signal));
  },
};

interface ModuleCoverage {
  readonly module: string;
  readonly statesVisited: number;
  readonly statesReachable: number;
  readonly transitionsVisited: number;
  readonly transitionsReachable: number;
  readonly statesCertain: number;
  readonly unreached: {
    readonly states: readonly TlaState[];
    /** For each action, how many of its transitions no run took. */
    readonly actions: readonly { readonly action: string; readonly never: number; readonly of: number }[];
    /** Values with missing states, the least visited first. */
    readonly values: readonly VisitedWhere[];
  };
}

async function coverage(args: CoverageArguments, signal: AbortSignal): Promise<number> {
  const own = args.scenario === undefined ? await projectWithSpecs(args.names ?? []) : await openProject(args.scenario);
  const project = own ?? (await openProject([DEFAULT_SCENARIO]));
  const { catalogue } = project;
  const scenarios = [...new Set(project.scenarios.map(({ id }) => id))];
  const mappings = scenarios.flatMap((id) => mappingsOf(catalogue, id));
  const specs = specsAsked(args.names, specsOfMappings(mappings, scenarios));
  if (own === undefined) printBuiltInNotice(`Using the built-in scenario ${DEFAULT_SCENARIO}, not your code.`, args.json);
  const plan: Plan = {
    scenarios,
    profile: 'swarm',
    bug: null,
    from: args.from === undefined ? 0 : parseSeed(args.from),
    seeds: args.seeds === undefined ? SEEDS_DEFAULT : wholeNumber('seeds', args.seeds, 1, SEEDS_MAX),
    shard: { index: 1, of: 1 },
    ...(scenarios.some((id) => project.moduleOf(id) !== undefined) ? { ownFaults: true } : {}),
  };
  const workers = workersOf(args.workers);
  await exploreFirst(signal, catalogue);
  for (const mapping of mappings.filter(({ module, written }) => written !== undefined && specs.some((spec) => spec.module === module))) {
    const why = await whyNoGraph(mapping);
    if (why !== '') throw new UsageError(`coverage is measured in a state graph, and ${mapping.module} has none: ${why}`);
  }
  const visits = new VisitCounts();
  let runs = 0;
  let failed = 0;
  const stopped: Stopped | undefined = await runStorm(plan, {
    catalogue,
    ...project.workers,
    workers,
    signal,
    onResults(results, visited) {
      visits.add(visited);
      runs += results.length;
      failed += results.filter(({ verdict }) => verdict !== 'pass').length;
    },
  });
  const modules: ModuleCoverage[] = [];
  for (const spec of specs) modules.push(await coverageOf(spec, visits));
  if (args.json) printJson(jsonDocument({ runs, failed, specs: modules }));
  else printText(textOf(runs, failed, modules));
  if (stopped === 'interrupted') return EXIT.interrupted;
  if (failed > 0) return EXIT.bug;
  // A scenario need not use every spec.
  if (modules.every(({ statesVisited }) => statesVisited === 0))
    process.stderr.write(
      `no run of ${plan.scenarios.join(', ')} took a step of ${modules.map(({ module }) => module).join(', ')}; choose another --scenario, or more --seeds\n`,
    );
  return EXIT.clean;
}

/** When no run was checked against the spec, all its states and transitions are unreached. */
async function coverageOf({ module, good }: Spec, visits: VisitCounts): Promise<ModuleCoverage> {
  const graph = await cachedGraph(good.model);
  const figures = visits.figures()[module];
  const none = { states: graph.states.map((_, id) => id), transitions: Array.from({ length: graph.steps }, (_, id) => id) };
  const never = figures === undefined ? none : visits.unreached(module);
  return {
    module,
    statesVisited: figures?.statesVisited ?? 0,
    statesReachable: graph.size,
    transitionsVisited: figures?.transitionsVisited ?? 0,
    transitionsReachable: graph.steps,
    statesCertain: figures?.statesCertain ?? 0,
    unreached: {
      states: never.states.map((id) => graph.state(id)),
      actions: byAction(graph, never.transitions),
      values: leastVisited(graph.states, never.states),
    },
  };
}

function byAction(graph: StateGraph, never: readonly number[]): { action: string; never: number; of: number }[] {
  const counts = graph.actions.map(({ label }) => ({ action: label, never: 0, of: 0 }));
  for (let step = 0; step < graph.steps; step++) increment(counts[graph.actionOf(step)], 'of');
  for (const step of never) increment(counts[graph.actionOf(step)], 'never');
  return counts.filter((count) => count.never > 0);
}

function increment(count: { never: number; of: number } | undefined, field: 'never' | 'of'): void {
  if (count !== undefined) count[field]++;
}

function textOf(runs: number, failed: number, modules: readonly ModuleCoverage[]): string {
  const lines = [row('spec', 'states', 'of', '', 'transitions', 'of', '', 'certain')];
  for (const one of modules) {
    lines.push(
      row(
        one.module,
        String(one.statesVisited),
        String(one.statesReachable),
        share(one.statesVisited, one.statesReachable),
        String(one.transitionsVisited),
        String(one.transitionsReachable),
        share(one.transitionsVisited, one.transitionsReachable),
        String(one.statesCertain),
      ),
    );
  }
  for (const { module, unreached } of modules) {
    const untaken = unreached.actions.filter((action) => action.never === action.of).map(({ action }) => action);
    if (untaken.length > 0) lines.push('', `${module}: no run takes ${untaken.join(', ')}`);
    if (unreached.states.length === 0) continue;
    const values = unreached.values.slice(0, VALUES_SHOWN_MAX);
    lines.push('', `${module}: least visited values, with visited and reachable states`);
    for (const { where, visited, reachable } of values) lines.push(`  ${where.padEnd(WHERE_WIDTH)} ${visited} of ${reachable}`);
    const shown = spread(unreached.states, STATES_SHOWN_MAX).map((state) => `  ${formatState(state)}`);
    const more = unreached.states.length - shown.length;
    lines.push(`${module}: no run reaches`, ...shown, ...(more === 0 ? [] : [`  and ${more} more; --json shows all`]));
  }
  lines.push(
    '',
    `${counted(runs, 'run')}, ${failed} failed. A state counts as visited if any execution consistent with the log reaches it, and as`,
  );
  lines.push('certain if it was the only candidate at some moment.');
  return `${lines.join('\n')}\n`;
}

/** Some items at equal distances, because neighbours are similar. */
const spread = <T>(items: readonly T[], most: number): readonly T[] =>
  items.filter((_, at) => items.length <= most || at % Math.ceil(items.length / most) === 0);

const WHERE_WIDTH = 36;
const share = (part: number, whole: number): string => `${Math.floor((100 * part) / whole)} %`;

const row = (module: string, ...texts: readonly string[]): string =>
  `${module.padEnd(24)}${texts.map((text, at) => text.padStart(at % 3 === 2 ? 6 : 12)).join('')}`.trimEnd();
