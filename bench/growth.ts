/** How the cost of a run grows with its hosts and with its operations. */
import { find } from '../runner/cases/catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import { type Scenario, serverIds } from '../src/core/scenario.js';
import { defineScenario } from '../runner/entries/definitions.js';
import type { Case } from '../src/core/run.js';
import { simulate } from '../src/sim/simulate.js';
import { type BenchRow, processorMs, sideBySide } from './bench.js';
import { DEFAULT_SCENARIO } from '../runner/cases/built-in.js';

const ROUNDS = 3;
const FEW_HOSTS = 3;
const MESSAGES = 100_000;
const PAUSE_MICROS = 10_000;
/** Each host talks to this many others, so that only the number of hosts grows. */
const NEIGHBOURS = 2;
const TIMES = 10;
const SEEDS = 4;

async function eventsPerSecond(nodes: number): Promise<number> {
  const scenario = defineScenario({
    id: 'ring',
    draw: () => ({ nodes, clients: 1, operations: [] }),
    async serve({ node, clock, random, transport }, { workload }) {
      const names = serverIds(workload);
      const next = [...names, ...names].slice(names.indexOf(node) + 1).slice(0, NEIGHBOURS);
      transport.listen(() => {});
      for (;;) {
        await clock.sleep(random.int(2 * PAUSE_MICROS));
        transport.send(random.pick(next), new Uint8Array(16));
      }
    },
    client: async () => {},
  });
  const drawn = draw(1, scenario, { faults: [], chaosMicros: Math.ceil((MESSAGES * PAUSE_MICROS) / nodes) });
  let events = 0;
  const ms = await processorMs(async () => ({ events } = (await simulate({ ...drawn, quantumMicros: 1 }, { scenario, faults: [] })).run));
  return (1_000 * events) / ms;
}

/** The operations of a seed several times, one copy after the other. */
function repeated(scenario: Scenario, seed: number, times: number): Case {
  const { workload, chaosMicros, limits, ...rest } = draw(seed, scenario, { faults: [], profile: 'none' });
  const operations = Array.from({ length: times }, (_, nth) =>
    workload.operations.map((one) => ({ ...one, op: `${one['op'] as string}x${nth}`, atMicros: one.atMicros + nth * chaosMicros })),
  ).flat();
  return {
    ...rest,
    workload: { ...workload, operations },
    chaosMicros: times * chaosMicros,
    limits: { ...limits, simMicros: times * limits.simMicros },
  };
}

const costOf = (times: number): Promise<number> =>
  processorMs(async () => {
    const scenario = find('scenario', catalogue.scenarios, DEFAULT_SCENARIO);
    for (let seed = 0; seed < SEEDS; seed++) {
      const done = await simulateCase(repeated(scenario, seed, times), catalogue, { batched: true });
      if (typeof done === 'string' || done.run.verdict !== 'pass') throw new Error(`seed ${seed} fails with ${times} times its operations`);
    }
  });

export async function growth(): Promise<readonly BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const hosts of [10, 50, 200]) {
    const rates = await sideBySide(
      ROUNDS,
      () => eventsPerSecond(hosts),
      () => eventsPerSecond(FEW_HOSTS),
    );
    rows.push({ bench: `${hosts} hosts`, unit: 'events/s', against: `${FEW_HOSTS} hosts`, goal: 0.5, ...rates });
  }
  const costs = await sideBySide(
    ROUNDS,
    () => costOf(TIMES),
    () => costOf(1),
  );
  return [...rows, { bench: `${TIMES}x operations`, unit: 'ms', against: 'the drawn operations', goal: 12, lessIsBetter: true, ...costs }];
}
