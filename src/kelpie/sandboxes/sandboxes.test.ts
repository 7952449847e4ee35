// @module-tag slow
import { describe, expect, test } from 'vitest';
import { type Micros, transact } from '../../core/ports.js';
import { AgentNode } from '../agents/agent-node.js';
import { AgentService } from '../agents/agent-service.js';
import { KelpieClient } from '../calls/client.js';
import { simulateCluster, type Stage } from '../fixtures/simulated-cluster.js';
import { parseActorKey } from '../values/ids.js';
import { ActorKeys } from '../storage/keys.js';
import { KelpieNode } from '../node.js';
import { type CommandOutcome, type RunCommand, sandboxRef } from './commands.js';
import { SandboxNode } from './sandbox-node.js';
import { sandboxOptions } from './sandbox-options.js';
import { SECOND } from '../../core/time.js';

/** Runs a script against two nodes with agents, and with sandboxes unless `pool` is null. */
const cluster = <T>(
  script: (
    use: Stage & { readonly client: KelpieClient; readonly agents: AgentService; sleep(micros: Micros): Promise<void> },
  ) => Promise<T>,
  pool: Readonly<Record<string, number>> | null = { max: 1, sweepMicros: SECOND },
) =>
  simulateCluster({
    nodes: 2,
    micros: 400 * SECOND,
    serve(platform) {
      const agents = new AgentNode(platform, { sweepMicros: 2 * SECOND });
      const sandboxes = pool === null ? [] : [new SandboxNode(pool)];
      const actors = [...agents.actors, ...sandboxes.flatMap((one) => one.actors)];
      return new KelpieNode(platform, { actors, services: [agents, ...sandboxes] }).run();
    },
    script(stage) {
      const { platform } = stage;
      const client = new KelpieClient(platform, { nodes: ['n1', 'n2'], attemptMicros: 5 * SECOND });
      return script({
        ...stage,
        client,
        agents: new AgentService(client, platform.clock),
        sleep: (micros) => platform.clock.sleep(micros),
      });
    },
  });

const run = async (client: KelpieClient, box: string, command: RunCommand): Promise<CommandOutcome> => {
  const answer = await client.invoke(sandboxRef(box), 'run', command);
  if (answer.kind !== 'ok') throw answer.error;
  return answer.result as CommandOutcome;
};

describe('an actor with a sandbox', () => {
  test('keeps its files while others use the only place, and loses what a failed command did', async () => {
    const { result } = await cluster(async ({ client }) => {
      const seen: CommandOutcome[] = [];
      for (const input of ['a', 'b', 'c']) {
        seen.push(await run(client, 'one', { program: 'append', input }));
        await run(client, 'two', { program: 'append', input: 'other' });
      }
      seen.push(await run(client, 'one', { program: 'spin', timeoutMicros: SECOND }));
      seen.push(await run(client, 'one', { program: 'flood' }));
      seen.push(await run(client, 'one', { program: 'none' }));
      seen.push(await run(client, 'one', { program: 'append' }));
      return seen;
    });
    expect(result.map((one) => (one.kind === 'exit' ? one.output : one.code))).toEqual([
      'a',
      'ab',
      'abc',
      'timeout',
      'too-large',
      'unknown-program',
      'abc',
    ]);
  });

  test('refuses a wrong command with the field', async () => {
    const { result } = await cluster(({ client }) =>
      Promise.all(
        [{}, { program: 'append', args: [1] }, { program: 'append', timeoutMicros: 0 }].map(async (command) =>
          client.invoke(sandboxRef('one'), 'run', command),
        ),
      ),
    );
    expect(result.map((one) => (one.kind === 'ok' ? 'ok' : one.error.message))).toEqual([
      expect.stringContaining('program of a command must be'),
      expect.stringContaining('args of a command must be'),
      expect.stringContaining('timeoutMicros of a command must be'),
    ]);
  });
});

describe('an agent', () => {
  const tools = [{ name: 'note', program: 'append' }];

  test('runs a tool in its sandbox, whose files go with the agent', async () => {
    const { result, eventLog } = await cluster(async ({ agents, sleep }) => {
      await agents.create('a', { name: 'A', tools });
      const first = await agents.sendMessage('a', 'use note {"text":1}');
      const second = await agents.sendMessage('a', 'use note {"text":2}');
      await agents.delete('a');
      await sleep(10 * SECOND);
      return [first, second].map((answer) => (answer.kind === 'ok' ? answer.result.answer : answer.error.message));
    });
    expect(result).toEqual(['The last of 1 results: {"text":1}', 'The last of 1 results: {"text":1}{"text":2}']);
    const deleted = eventLog.some(({ body }) => body.type === 'commit.start' && body.actor.startsWith('sandboxes:a.') && body.stateDeleted);
    expect(deleted).toBe(true);
  });

  test('learns that its snapshot is damaged, and answers', async () => {
    const { result } = await cluster(
      async ({ agents, client, platform, eventLog }) => {
        await agents.create('a', { name: 'A', tools });
        await agents.sendMessage('a', 'use note {}');
        const sandbox = parseActorKey(eventLog.map(({ body }) => body).find((body) => body.type === 'sandbox.run')?.actor);
        await client.invoke(sandbox, 'suspend', null);
        await transact(platform.database, async (transaction) => transaction.clear(new ActorKeys(sandbox.key).kvKey('files/0000')));
        return agents.sendMessage('a', 'use note {}');
      },
      { suspendedBytesMax: 0 },
    );
    expect(result.kind === 'ok' && result.result.answer).toMatch(/error: corrupted: the snapshot of sandboxes:a\./);
  });

  test('waits for the repair of another damaged record that its sandbox needs', async () => {
    const { result } = await cluster(
      async ({ agents, client, platform, eventLog, sleep }) => {
        await agents.create('a', { name: 'A', tools });
        await agents.sendMessage('a', 'use note {}');
        const sandbox = parseActorKey(eventLog.map(({ body }) => body).find((body) => body.type === 'sandbox.run')?.actor);
        await client.invoke(sandbox, 'suspend', null);
        const key = new ActorKeys(sandbox.key).kvKey('files/0000');
        const whole = await transact(platform.database, (transaction) => transaction.get(key));
        await transact(platform.database, async (transaction) => transaction.set(key, whole.slice(1)));
        const answer = agents.sendMessage('a', 'use note {}');
        await sleep(5 * SECOND);
        await transact(platform.database, async (transaction) => transaction.set(key, whole));
        return answer;
      },
      { suspendedBytesMax: 0 },
    );
    expect(result.kind === 'ok' && result.result.answer).toBe('The last of 1 results: {}{}');
  });

  test('offers its model no program on a node without sandboxes', async () => {
    const { result } = await cluster(async ({ agents }) => {
      await agents.create('a', { name: 'A', tools });
      return agents.sendMessage('a', 'use note {}');
    }, null);
    expect(result.kind === 'ok' && result.result.answer).toBe('I have no tool note.');
  });
});

test('settings of the pool are checked as a whole', () => {
  expect(() => sandboxOptions({ most: 1 })).toThrow(/^sandboxPool.most is not a setting; they are max, ready/);
  expect(() => sandboxOptions({ max: 0 })).toThrow(/^sandboxPool.max must be an integer from 1 to 1000, is 0$/);
  expect(() => sandboxOptions({ max: 1, ready: 2 })).toThrow(/^sandboxPool.ready must be at most max = 1, is 2$/);
});
