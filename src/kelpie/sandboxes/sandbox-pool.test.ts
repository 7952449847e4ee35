import { expect, test } from 'vitest';
import { sandboxCluster } from '../fixtures/sandbox-cluster.js';
import type { KelpieTraceEvent } from '../fixtures/simulated-cluster.js';
import { SandboxError } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';

/** The states of the sandboxes of an actor, in order. */
const statesOf = (eventLog: readonly KelpieTraceEvent[], actor: string | null): string[] =>
  eventLog.flatMap(({ body }) => (body.type === 'sandbox.change' && body.actor === actor ? [body.to] : []));

test('a command that fails after its call has timed out leaves the next user of the slot alone', async () => {
  const { result } = await sandboxCluster(async ({ run, sleep, eventLog }) => {
    await run('one', { program: 'spin', timeoutMicros: 5 * SECOND }, SECOND);
    await run('two');
    await sleep(10 * SECOND);
    return statesOf(eventLog, 'sandboxes:two');
  });
  expect(result).toEqual(['creating', 'running', 'paused']);
});

test('files that arrive after their call has timed out start no sandbox', async () => {
  const { result } = await sandboxCluster(async ({ run, sleep, judges, eventLog }) => {
    await run('one', { input: 'secret' });
    await run('two');
    judges.disk = ({ operation }) => (operation === 'read' ? { kind: 'delay', micros: 400_000 } : undefined);
    await run('one', {}, 200_000);
    await sleep(SECOND);
    return { restored: eventLog.some(({ body }) => body.type === 'sandbox.restore'), ownerless: statesOf(eventLog, null) };
  });
  expect(result).toEqual({ restored: true, ownerless: [] });
});

test('an orphan that cannot be removed is reported, and the others are removed', async () => {
  const { result, eventLog } = await sandboxCluster(async ({ platformOf, sleep }) => {
    const { sandboxes } = platformOf('n1');
    const removed: string[] = [];
    sandboxes.list = async () => ['stuck', 'other'].filter((id) => !removed.includes(id));
    sandboxes.destroy = async (id) => {
      if (id === 'stuck') throw new SandboxError('unavailable', 'a test');
      removed.push(id);
    };
    await sleep(3 * SECOND);
    return removed;
  });
  expect(result).toEqual(['other']);
  expect(eventLog.find(({ body }) => body.type === 'work.fail')?.body).toMatchObject({ work: 'sandbox-sweep' });
});
