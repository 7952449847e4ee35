/** `explore --crash-points`: every single fault before every step of the servers, and then pairs. */
import { STEP_ACTIONS } from '../../faults/step-actions.js';
import { jsonDocument } from '../../reports/json-document.js';
import type { RunReportInput } from '../../reports/reporter.js';
import { EXIT } from '../../src/core/run.js';
import { isBuiltIn } from '../../src/core/catalogue.js';
import type { Sweep, SweepReport } from '../campaigns/crash-points/crash-points.js';
import { sweepOnWorkers } from '../campaigns/crash-points/sweep-on-workers.js';
import { progressText, sweepText } from '../campaigns/crash-points/sweep-text.js';
import { sweptCase } from '../campaigns/crash-points/swept-case.js';
import { find } from '../cases/catalogue.js';
import { namedBy, onlyScenario } from '../cases/project.js';
import { parseSeed } from '../cases/seed.js';
import { probeWritable } from '../files/write-whole.js';
import { printJson, printText } from '../output/print.js';
import { exploreFirst } from '../tla/conformance/explore-first.js';
import { openWithNotice } from './built-in-notice.js';
import { findingPathOf, findingText, keepFinding, progressPrinter } from './explore-finding.js';
import { type ExploreArguments, numberOf } from './explore-flags.js';
import { oneOf, workersOf } from './flags.js';

export async function exploreCrashPoints(args: ExploreArguments, signal: AbortSignal): Promise<number> {
  const named = args.action?.map((action) => oneOf('action', STEP_ACTIONS, action));
  const bounds = {
    actions: STEP_ACTIONS.filter((action) => named?.includes(action) !== false),
    occurrencesMax: numberOf(args, 'occurrences'),
    pairsMax: numberOf(args, 'pairs'),
    runsMax: numberOf(args, 'runs'),
  };
  const seed = args.seed === undefined ? 0 : parseSeed(args.seed);
  const workers = workersOf(args.workers);
  const project = await openWithNotice(await namedBy(args), args.json);
  const { catalogue } = project;
  const bug = args.bug === undefined ? undefined : find('bug', catalogue.bugs, args.bug).id;
  const sweep: Sweep = { ...sweptCase(onlyScenario(project), seed, bug), ...bounds };
  const path = args.out ?? findingPathOf(sweep.run);
  await probeWritable(path, 'failing case');
  await exploreFirst(signal, catalogue);
  const begunMs = performance.now();
  const progress = progressPrinter(args.json);
  const report = await sweepOnWorkers(sweep, {
    ...project.workers,
    workers,
    signal,
    onRun: (soFar) => progress(() => progressText(soFar())),
  });
  const wallMs = performance.now() - begunMs;
  const { outcome, unwritten } = await keepFinding(report.failure, path, project);
  if (args.json) printJson(documentOf(report, sweep, wallMs, outcome, path));
  else
    printText(
      `${outcome === undefined ? '' : findingText(outcome, args.color)}${sweepText(report, sweep, wallMs, isBuiltIn(catalogue, sweep.run.scenario))}`,
    );
  if (unwritten !== undefined) throw unwritten;
  if (report.cutShort === 'interrupted') return EXIT.interrupted;
  if (outcome !== undefined) return EXIT.bug;
  return isPass(report) ? EXIT.clean : EXIT.undecided;
}

/** Every single fault was tried. Pairs are only ever sampled. */
function isPass({ cutShort, crashPoints: { tried, total }, notTried }: SweepReport): boolean {
  return cutShort === undefined || (cutShort === 'runs' && tried > 0 && tried + notTried.overBudget === total);
}

function documentOf(report: SweepReport, sweep: Sweep, wallMs: number, outcome: RunReportInput | undefined, path: string): string {
  const { cutShort, failure, ...figures } = report;
  const { scenario, bug, seed } = sweep.run;
  return jsonDocument({
    scenario,
    bug: bug ?? null,
    seed,
    verdict: outcome?.run.verdict ?? (isPass(report) ? 'pass' : 'unknown'),
    ...(outcome?.run.reason === undefined ? {} : { reason: outcome.run.reason }),
    violations: outcome?.run.violations ?? [],
    ...(outcome?.specState === undefined ? {} : { specState: outcome.specState }),
    cutShort: cutShort ?? null,
    servers: sweep.servers,
    actions: sweep.actions,
    ...figures,
    script: failure?.case.faults ?? null,
    traceHash: outcome?.run.traceHash ?? null,
    wallMs: Math.round(wallMs),
    ...(outcome === undefined ? {} : { saved: path, reproduce: outcome.reproduce }),
  });
}
