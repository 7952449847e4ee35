/** The thread that runs seeds of the default storm in an instrumented build. */
import { parentPort, workerData } from 'node:worker_threads';
import { find } from '../../runner/cases/catalogue.js';
import { draw } from '../../runner/cases/draw.js';
import { mixOf, scenarioOfSeed } from '../../runner/cases/seed-scenario.js';
import { simulateCase } from '../../runner/runs/simulate-case.js';
import { cpuMs } from '../../runner/runs/stall.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { probeFunctions } from './probes.js';
import type { SeedOrder, SeedResult, WorkerSetup } from './seed-runner.js';

const { counters, progress } = workerData as WorkerSetup;
const HITS_MAX = 255;
const hits = new Uint32Array(counters);
let switchedOn = new Set<number>();
Object.assign(globalThis, probeFunctions(hits), { __isOn: (nth: number): boolean => switchedOn.has(nth) });
// The runtime calls those functions while it loads.
const { catalogue } = await import('../../runner/real-node/built-in-catalogue.js');
const mix = mixOf(catalogue);
keepStandIns();

async function run({ seed, mutants, eventsMax }: SeedOrder): Promise<SeedResult> {
  const begunMs = cpuMs();
  hits.fill(0);
  switchedOn = new Set(mutants);
  const scenario = scenarioOfSeed(seed, mix);
  const drawn = draw(seed, find('scenario', catalogue.scenarios, scenario), { faults: catalogue.faults, profile: 'swarm' });
  const limits = { ...drawn.limits, events: Math.min(drawn.limits.events, eventsMax) };
  const onProgress = (): void => void Atomics.add(progress, 0, 1);
  const simulated = await simulateCase({ ...drawn, limits }, catalogue, {
    batched: true,
    tlc: 'later',
    outlastsViolations: true,
    onProgress,
  });
  if (typeof simulated === 'string') throw new Error(simulated);
  const { verdict, violations, reason, traceHash, events } = simulated.run;
  const inOrder = violations.toSorted((a, b) => a.event - b.event);
  const checks = [...new Set(inOrder.map(({ invariant }) => invariant))];
  return {
    seed,
    scenario,
    failed: verdict === 'pass' || checks.length > 0 ? checks : [verdict],
    reason: inOrder[0]?.seen ?? reason ?? '',
    traceHash,
    events,
    cpuMs: cpuMs() - begunMs,
    hits: new Uint8Array(hits.map((count) => Math.min(count, HITS_MAX))),
  };
}

// A rejection ends the thread, which fails the run, as it does in a storm.
parentPort?.on('message', (order: SeedOrder) => void run(order).then((result) => parentPort?.postMessage(result)));
