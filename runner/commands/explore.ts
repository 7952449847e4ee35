/** `explore`: every schedule and fault choice of a small case, up to a bound, or every fault at every crash point. */
import type { RunReportInput } from '../../reports/reporter.js';
import { grouped } from '../../reports/text.js';
import { EXIT, type Verdict } from '../../src/core/run.js';
import { find } from '../cases/catalogue.js';
import { namedBy, onlyScenario } from '../cases/project.js';
import { exploreFirst } from '../tla/conformance/explore-first.js';
import { explore } from '../campaigns/explore/explore.js';
import type { Search } from '../campaigns/explore/explored-run.js';
import { beyondPercent, exploredText } from '../campaigns/explore/explored-text.js';
import { smallCase } from '../campaigns/explore/small-case.js';
import { exploreCrashPoints } from './explore-crash-points.js';
import { findingPathOf, findingText, keepFinding, progressPrinter } from './explore-finding.js';
import { checkMode, EXPLORE_FLAGS, type ExploreArguments, numberOf } from './explore-flags.js';
import { workersOf } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { probeWritable } from '../files/write-whole.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printJson, printText } from '../output/print.js';
import type { Command, Help } from './command.js';
import { openWithNotice } from './built-in-notice.js';
import type { ExploreReport } from '../campaigns/explore/search.js';

const EXPLORE_HELP: Help<keyof typeof EXPLORE_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'bug', 'runs', 'workers'],
    Schedules: ['depth', 'faults'],
    'Crash points': ['crash-points', 'action', 'occurrences', 'pairs', 'seed'],
    Output: ['out', 'json', 'color'],
  },
  common: ['scenario', 'runs', 'depth', 'crash-points', 'out', 'json'],
  examples: [
    ['explore --scenario kv-state-atomicity', 'checks Kelpie up to the default bound'],
    ['explore --crash-points', 'disturbs each server before each of its steps'],
    ['explore --scenario single-activation-race --bug racy-claim', 'finds the race, and saves it for replay'],
  ],
};

export const exploreCommand: Command<ExploreArguments> = {
  flags: EXPLORE_FLAGS,
  help: EXPLORE_HELP,
  builder: (yargs) => yargs.options(EXPLORE_FLAGS),
  handler: async (args) => {
    checkMode(args);
    process.exitCode = await interruptible((signal) => (args['crash-points'] ? exploreCrashPoints : exploreSchedules)(args, signal));
  },
};

async function exploreSchedules(args: ExploreArguments, signal: AbortSignal): Promise<number> {
  const project = await openWithNotice(await namedBy(args), args.json);
  const { catalogue, workers } = project;
  const scenario = onlyScenario(project);
  const bug = args.bug === undefined ? undefined : find('bug', catalogue.bugs, args.bug).id;
  const faults = numberOf(args, 'faults');
  const depth = numberOf(args, 'depth');
  const small = smallCase(scenario, catalogue.scenarios, { faults, ...(bug === undefined ? {} : { bug }) });
  const search: Search = { ...small, depth, faults };
  const path = args.out ?? findingPathOf(small.run);
  await probeWritable(path, 'failing case');
  await exploreFirst(signal, catalogue);
  const begunMs = performance.now();
  const progress = progressPrinter(args.json);
  const found = await explore(search, {
    ...workers,
    runsMax: numberOf(args, 'runs'),
    workers: workersOf(args.workers),
    signal,
    onBatch: ({ runs, routes, states }) =>
      progress(() => `${grouped(runs)} runs, ${grouped(routes - runs)} more known, ${grouped(states)} states`),
  });
  const wallMs = performance.now() - begunMs;
  const { outcome, unwritten } = await keepFinding(found.failure?.found, path, project);
  if (args.json) printJson(documentOf(found, search, wallMs, outcome, path));
  else printText(textOf(found, search, wallMs, outcome, path, args.color));
  if (unwritten !== undefined) throw unwritten;
  if (found.cutShort === 'interrupted') return EXIT.interrupted;
  if (found.failure !== undefined) return EXIT.bug;
  return verdictOfSearch(found) === 'pass' ? EXIT.clean : EXIT.undecided;
}

/** Only a search that went through all of it knows that nothing breaks. A run that took its worker with it has no verdict of its own. */
function verdictOfSearch({ cutShort, failure }: ExploreReport): Verdict {
  if (failure !== undefined) return failure.found?.verdict.verdict ?? 'crash';
  return cutShort === undefined ? 'pass' : 'unknown';
}

function documentOf(found: ExploreReport, search: Search, wallMs: number, outcome: RunReportInput | undefined, path: string): string {
  const { runs, cut, states, routes, turns, decisions, beyond, longest, cutShort, failure } = found;
  const { run, depth, faults } = search;
  const document = {
    scenario: run.scenario,
    bug: run.bug ?? null,
    verdict: outcome?.run.verdict ?? verdictOfSearch(found),
    violations: outcome?.run.violations ?? [],
    ...(outcome?.specState === undefined ? {} : { specState: outcome.specState }),
    depth,
    faults,
    exhausted: cutShort === undefined,
    cutShort: cutShort ?? null,
    runs,
    cut,
    states,
    routes,
    turnsLeft: turns ?? null,
    decisions,
    beyond,
    beyondPercent: beyondPercent(found),
    longest,
    caveats: found.caveats,
    route: failure?.route ?? null,
    traceHash: outcome?.run.traceHash ?? null,
    wallMs: Math.round(wallMs),
    ...(outcome === undefined ? {} : { saved: path, reproduce: outcome.reproduce }),
  };
  return jsonDocument(document);
}

function textOf(
  found: ExploreReport,
  search: Search,
  wallMs: number,
  outcome: RunReportInput | undefined,
  path: string,
  colour: boolean,
): string {
  const text = exploredText(found, search, wallMs);
  if (found.failure === undefined) return text;
  if (outcome === undefined) return `${text}  the run of route ${found.failure.route.join(' ')} hung, or took its worker down\n`;
  return `${findingText(outcome, colour)}${text}`;
}
