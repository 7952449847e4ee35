/** Runs seeds of the default storm in an instrumented build, for a `WatchedThread`. The query of its URL has the number of probes. */
import { explainByReruns } from '../../runner/campaigns/explain/explain-by-reruns.js';
import { SCENARIO_WORK } from '../../runner/campaigns/explain/explain-run.js';
import { mayShrink, smallerCase } from '../../runner/campaigns/explain/smaller-case.js';
import { verdictOf, verdictWithin } from '../../runner/runs/case-verdict.js';
import { Horizon } from '../../runner/runs/horizon.js';
import type { Progress } from '../../runner/runs/progress.js';
import { Budgeted, type Rerunner } from '../../runner/runs/reruns.js';
import { LimitWatch } from '../../runner/runs/run-limit.js';
import { startMeasuring } from '../../runner/runs/work.js';
import { find } from '../../runner/cases/catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { mixOf, scenarioOfSeed } from '../../runner/cases/seed-scenario.js';
import { simulateCase, type SimulatedCase, type Watching } from '../../runner/runs/simulate-case.js';
import { cpuMs } from '../../runner/runs/stall.js';
import type { Case } from '../../src/core/run.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { decidingEvents, type Recorded, scoreOf, type StoryScore } from './deciding-step.js';
import { probeFunctions } from './probes.js';
import type { SeedOrder, SeedResult } from './seed-runner.js';

const HITS_MAX = 255;
const hits = new Uint32Array(Number(new URL(import.meta.url).searchParams.get('counters')));
/** That of the current order. */
let progress: Progress | undefined;
let switchedOn = new Set<number>();
let executions = 0;
let executionsMax = Number.POSITIVE_INFINITY;
const isOn = (nth: number): boolean => switchedOn.has(nth) && ++executions <= executionsMax;
Object.assign(globalThis, probeFunctions(hits), { __isOn: isOn });
// The runtime calls those functions while it loads.
const { catalogue } = await import('../../scenarios/deployed/built-in-catalogue.js');
const mix = mixOf(catalogue);
keepStandIns();

async function simulated(drawn: Case, most: number, watching: Watching): Promise<SimulatedCase> {
  const onProgress: Watching['onProgress'] = (...given) => {
    progress?.write(...given);
    return watching.onProgress?.(...given);
  };
  executions = 0;
  executionsMax = most;
  const result = await simulateCase(drawn, catalogue, { tlc: 'later', ...watching, onProgress });
  if (typeof result === 'string') throw new Error(result);
  return result;
}

async function recorded(drawn: Case, most: number): Promise<Recorded> {
  let step: number[] = [];
  let lastStep: number[] | undefined;
  const endStep = (): undefined => {
    if (executions >= most) lastStep ??= step;
    step = [];
  };
  const listeners = [({ index }: { readonly index: number }) => void step.push(index)];
  const { run, trace } = await simulated(drawn, most, { record: true, listeners, onProgress: endStep });
  return { run, trace, lastStep: lastStep ?? step };
}

async function storyOf(drawn: Case, most: number): Promise<StoryScore | undefined> {
  const { trace } = await recorded(drawn, most - 1);
  const failing = await recorded(drawn, most);
  if (failing.run.verdict === 'pass') return undefined;
  const { story } = await explainByReruns(failing, new Budgeted(rerunnerOf(drawn, most), SCENARIO_WORK));
  return scoreOf(failing, story?.lines ?? [], decidingEvents(failing, trace));
}

const rerunnerOf =
  (run: Case, most: number): Rerunner =>
  async ({ soonAfter, onlyCheck: _allChecks, ...variation }, record, limit) => {
    const workOf = startMeasuring();
    const horizon = soonAfter && new Horizon(soonAfter);
    const watch = limit && new LimitWatch(limit);
    const limits = { ...(horizon && { endsAt: horizon.endsAt }), ...(watch && { onProgress: watch.after(undefined) }) };
    const again = await simulated(run, most, { ...variation, ...limits, record: record === true });
    const verdict = verdictWithin({ ...verdictOf(again.run), work: workOf(again.run) }, horizon);
    return { verdict, trace: again.trace, firedAt: again.firedAt, limited: watch?.reached };
  };

/** As `run` finds it. */
async function smallerOf(drawn: Case): Promise<Case | undefined> {
  const workOf = startMeasuring();
  const { run } = await simulated(drawn, Number.POSITIVE_INFINITY, {});
  if (!mayShrink(run, workOf(run))) return undefined;
  const shrunk = await smallerCase(run, {
    scenario: find('scenario', catalogue.scenarios, run.scenario),
    faults: catalogue.faults,
    rerunner: (one) => rerunnerOf(one, Number.POSITIVE_INFINITY),
    record: (one) => simulated(one, Number.POSITIVE_INFINITY, { record: true }),
  });
  return shrunk?.case;
}

export default async function runSeed(order: SeedOrder, watched: Progress): Promise<SeedResult> {
  const { seed, mutants, eventsMax, executionsMax: most = Number.POSITIVE_INFINITY, tells, shrinks, case: given } = order;
  progress = watched;
  const begunMs = cpuMs();
  hits.fill(0);
  switchedOn = new Set(mutants);
  const scenario = scenarioOfSeed(seed, mix);
  const whole = given ?? draw(seed, find('scenario', catalogue.scenarios, scenario), { faults: catalogue.faults, profile: 'swarm' });
  const drawn = { ...whole, limits: { ...whole.limits, events: Math.min(whole.limits.events, eventsMax) } };
  const story = tells === true ? await storyOf(drawn, most) : undefined;
  const smaller = shrinks === true ? await smallerOf(drawn) : undefined;
  // A failing run in batches is simulated twice, which would count the executions twice.
  const watching = Number.isFinite(most) ? {} : { batched: true, outlastsViolations: true };
  const { verdict, violations, reason, traceHash, events } = (await simulated(drawn, most, watching)).run;
  const inOrder = violations.toSorted((a, b) => a.event - b.event);
  const checks = [...new Set(inOrder.map(({ invariant }) => invariant))];
  return {
    seed,
    scenario,
    failed: verdict === 'pass' || checks.length > 0 ? checks : [verdict],
    reason: inOrder[0]?.seen ?? reason ?? '',
    traceHash,
    events,
    executions,
    story,
    smaller,
    cpuMs: cpuMs() - begunMs,
    hits: new Uint8Array(hits.map((count) => Math.min(count, HITS_MAX))),
  };
}
