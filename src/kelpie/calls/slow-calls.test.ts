import { describe, expect, test } from 'vitest';
import type { Micros } from '../../core/ports.js';
import { eventsOf, lab, labActor, type LabStage } from '../fixtures/lab.js';
import { SECOND } from '../../core/time.js';

/** Actors whose call `wait` ends after this time. Returns how often its code ran. */
function slow<T>(micros: Micros, script: (stage: LabStage) => Promise<T>) {
  let runs = 0;
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return lab({
    operations: {
      wait: async () => {
        runs += 1;
        await opened;
        return runs;
      },
    },
    script: async (stage) => {
      void stage.sleep(micros).then(open);
      return { result: await script(stage), runs };
    },
  });
}

describe('a call that takes longer than a node may be silent', () => {
  test('runs once, although it writes nothing, and its client gets the answer of that run', async () => {
    const { result, eventLog } = await slow(12 * SECOND, ({ call }) => call('a', 'wait'));
    expect(result).toEqual({ result: { kind: 'ok', result: 1 }, runs: 1 });
    expect(eventsOf(eventLog, 'client.attempt')).toHaveLength(1);
  });

  test('is awaited by a node that has passed it on', async () => {
    const { result, eventLog } = await slow(12 * SECOND, async ({ nodes, sleep }) => {
      await nodes.get('n1')?.invoke(labActor('a'), 'get', null);
      await sleep(SECOND);
      return nodes.get('n2')?.invoke(labActor('a'), 'wait', null);
    });
    expect(result).toEqual({ result: 1, runs: 1 });
    expect(eventsOf(eventLog, 'forward').map(({ node, body }) => [node, body.to])).toEqual([['n2', 'n1']]);
    expect(eventsOf(eventLog, 'forward.fail')).toEqual([]);
  });

  test('fails in time all the same when its node dies', async () => {
    const { result } = await slow(60 * SECOND, async ({ nodes, world, sleep, platform }) => {
      await nodes.get('n1')?.invoke(labActor('a'), 'get', null);
      const answer = nodes
        .get('n2')
        ?.invoke(labActor('a'), 'wait', null)
        .catch((error: { code: string }) => error.code);
      await sleep(5 * SECOND);
      world.kill('n1', 'test');
      const killed = platform.clock.monotonicMicros();
      return { answer: await answer, seconds: Math.round((platform.clock.monotonicMicros() - killed) / SECOND) };
    });
    // The lab lets a node be silent for one second, and asks the registry twice more.
    expect(result.result).toEqual({ answer: 'node-unavailable', seconds: 3 });
  });
});

test('a call from outside ends at invocationMicros, although its client would wait longer', async () => {
  const { eventLog } = await lab({
    config: { invocationMicros: 2 * SECOND },
    operations: { hang: () => new Promise(() => {}) },
    script: ({ call }) => call('a', 'hang', null, { deadlineMicros: 10 * SECOND }),
  });
  const [accepted, answered] = [eventsOf(eventLog, 'request.accept')[0], eventsOf(eventLog, 'request.answer')[0]];
  expect(answered?.body.outcome).toBe('timeout');
  expect(((answered?.at ?? 0) - (accepted?.at ?? 0)) / SECOND).toBeCloseTo(2, 1);
});
