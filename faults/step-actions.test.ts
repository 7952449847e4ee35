/** Steps of real programs, and scripted faults before them. */
import fs from 'node:fs';
import http from 'node:http';
import { describe, expect, test } from 'vitest';
import { plainWords } from '../reports/plain-events.js';
import { draw } from '../runner/cases/draw.js';
import type { FaultDraw } from '../src/core/run.js';
import type { Step } from '../src/core/steps.js';
import { simulation } from '../src/node/simulation.js';
import { simulate } from '../src/sim/simulate.js';
import type { SimulationOptions, SimulationProgram } from '../src/simulation-api/sim.js';
import { faults } from './index.js';
import { faultBefore, type StepFault } from './step-actions.js';

async function runOf(program: SimulationProgram, script: readonly FaultDraw[] = [], options: SimulationOptions = {}) {
  const scenario = simulation('steps', { latencyMs: 1, ...options }, program);
  await scenario.prepare?.();
  const run = { ...draw(1, scenario, { faults, chaosMicros: 30_000_000 }), faults: script };
  const steps: Step[] = [];
  const observed = await simulate(run, { scenario, faults, record: true, onStep: (step) => steps.push(step) });
  expect((await simulate(run, { scenario, faults })).run.traceHash).toBe(observed.run.traceHash);
  const labelsOf = (host: string): string[] => steps.filter((one) => one.host === host).map((one) => `${one.step} #${one.occurrence}`);
  return { ...observed, labelsOf };
}

/** Two orders. `seen` gets what the bank has charged and the responses that the customer got. */
const shop =
  (seen: string[] = []): SimulationProgram =>
  async (sim) => {
    seen.length = 0;
    sim.host('bank', (host) => host.handle(() => seen.push(`charged at ${Math.floor(sim.now() / 1_000)} s`) > 0));
    sim.host('shop', (host) => {
      const pay = async (path: string): Promise<void> => {
        await host.sleep(5);
        await host.request('bank', { type: 'charge' }, { timeoutMs: 10_000 });
        await fs.promises.mkdir(`.${path}`);
      };
      http
        .createServer(
          (request, response) =>
            void pay(request.url ?? '').then(
              () => response.end(),
              () => response.destroy(),
            ),
        )
        .listen(80);
    });
    await sim.host('customer', async (host) => {
      for (const order of [17, 18]) {
        const post = fetch(`http://shop/order-${order}`, { method: 'POST', signal: AbortSignal.timeout(4_000) });
        seen.push(
          await post.then(
            ({ status }) => String(status),
            ({ name }: Error) => name,
          ),
        );
        await host.sleep(500);
      }
    }).finished;
  };

const SEND = 'timer 5 ms > send request charge to bank';
const at = (step: string, fault: StepFault, occurrence = 1): FaultDraw[] => [faultBefore({ host: 'shop', step, occurrence }, fault)];

test('every step has a label without ids, and an occurrence', async () => {
  const labels = (await runOf(shop())).labelsOf('shop');
  expect(labels.slice(0, 6)).toEqual([
    'start > receive POST /order-# from customer #1',
    'receive POST /order-# from customer > timer 5 ms #1',
    `${SEND} #1`,
    'send request charge to bank > receive response true from bank #1',
    expect.stringMatching(/^receive response true from bank > make-directory \S*order-# #1$/),
    expect.stringMatching(/^make-directory \S*order-# > send response 200 to customer #1$/),
  ]);
  expect(labels).toContain(`${SEND} #2`);
});

describe('a scripted fault', () => {
  test.each([
    ['kill', ['TypeError', 'charged at 0 s', '200']],
    ['power-loss', ['TimeoutError', 'charged at 4 s', '200']],
    ['isolate', ['TimeoutError', 'charged at 4 s', '200']],
  ] as const)('%s comes before the message leaves', async (action, expected) => {
    const seen: string[] = [];
    await runOf(shop(seen), at(SEND, { action, durationMicros: 1_000 }));
    expect(seen).toEqual(expected);
  });

  test.each([SEND, 'receive POST /order-# from customer > timer 5 ms'])('pauses the host before %s', async (step) => {
    const seen: string[] = [];
    await runOf(shop(seen), at(step, { action: 'pause', durationMicros: 2_000_000 }, 2));
    expect(seen).toEqual(['charged at 0 s', '200', 'charged at 2 s', '200']);
  });

  test('is described by the steps around it, and the restart has labels of its own', async () => {
    const step = 'send request charge to bank > receive response true from bank';
    const { trace, labelsOf } = await runOf(shop(), at(step, { action: 'kill', durationMicros: 1_000 }));
    expect(trace.map((event) => `${event.node} ${plainWords(event)}`)).toContain(
      'shop is killed after sending request charge to bank, before receiving response true from bank',
    );
    expect(labelsOf('shop')).toContain('restart > receive POST /order-# from customer #1');
  });

  test('changes nothing if the run never reaches its step', async () => {
    const { run } = await runOf(shop(), at(SEND, { action: 'kill', durationMicros: 1_000 }, 3));
    expect(run.traceHash).toBe((await runOf(shop())).run.traceHash);
  });

  test('respects crashesMax', async () => {
    const { trace } = await runOf(shop(), at(SEND, { action: 'kill', durationMicros: 1_000 }), { crashesMax: 0 });
    expect(trace.filter(({ body }) => body.type === 'kill')).toEqual([]);
  });
});
