/** Agents under load, over restarts, in old age, and with a model that sends odd values. */
import { expect, test } from 'vitest';
import { type Micros, type Platform, transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { KelpieClient } from '../calls/client.js';
import { eventsOf } from '../fixtures/lab.js';
import { simulateCluster, type Stage } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { SandboxNode } from '../sandboxes/sandbox-node.js';
import { span } from '../storage/keys.js';
import { readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import { fromUtf8, utf8 } from '../values/json.js';
import { AgentNode } from './agent-node.js';
import type { AgentOptions } from './agent-options.js';
import { AgentService } from './agent-service.js';
import * as commits from '../storage/commit.js';
import { replace } from '../fixtures/replace.js';

interface LifeStage extends Stage {
  readonly agents: AgentService;
  sleep(micros: Micros): Promise<void>;
  restart(): Promise<void>;
  storedKeys(pattern: RegExp): Promise<string[]>;
}

interface Setup {
  readonly options?: Partial<AgentOptions>;
  readonly toolResult?: string;
}

const HELLO = '{"type":"text","text":"hello"}';
const TOOLS = [{ name: 'pay' }, { name: 'write', program: 'append' }];
const NESTED = '['.repeat(8_000) + ']'.repeat(8_000);
const use = (name: string, args = '{}'): string => `{"type":"tool-call","name":"${name}","arguments":${args}}`;
const ids = (length: number): string[] => Array.from({ length }, (_, i) => `a${i}`);

/** Each service takes a second. The model responds to a message with its text, and to the result of a tool with `hello`. */
function withServices(platform: Platform, toolResult: string): Platform {
  const call = async ({ service, body }) => {
    await platform.clock.sleep(SECOND);
    const last = JSON.parse(fromUtf8(body)).messages?.at(-1);
    const ofModel = last?.role === 'user' ? last.content : HELLO;
    return { status: 200, headers: {}, body: utf8(service === 'model' ? ofModel : `{"content":${toolResult}}`) };
  };
  return new Proxy(platform, { get: (target, name) => (name === 'services' ? { call } : target[name]) });
}

function oneNode<T>(script: (stage: LifeStage) => Promise<T>, { options, toolResult = '"paid"' }: Setup = {}) {
  return simulateCluster({
    nodes: 1,
    micros: 400 * SECOND,
    serve(given) {
      const platform = withServices(given, toolResult);
      const services = [new AgentNode(platform, { sweepMicros: 2 * SECOND, ...options }), new SandboxNode()];
      const config = { outcomeKeptMicros: 10 * SECOND, idleMicros: 3 * SECOND };
      return new KelpieNode(platform, { config, actors: services.flatMap(({ actors }) => actors), services }).run();
    },
    script(stage) {
      const { platform, world } = stage;
      const sleep = (micros: Micros) => platform.clock.sleep(micros);
      return script({
        ...stage,
        agents: new AgentService(new KelpieClient(platform, { nodes: ['n1'] }), platform.clock),
        sleep,
        async restart() {
          world.stop('n1');
          await sleep(2 * SECOND);
          world.restart('n1');
        },
        async storedKeys(pattern) {
          const { begin, end } = span(utf8('kelpie/'));
          const items = await transact(platform.database, (transaction) => readRange(transaction, begin, end, 10_000));
          return items.map(({ key }) => Buffer.from(key).toString()).filter((key) => pattern.test(key));
        },
      });
    },
  });
}

async function converse({ agents }: LifeStage, text: string, id = 'a'): Promise<string> {
  await agents.create(id, { name: id, tools: TOOLS });
  const ended = await agents.sendMessage(id, text, { deadlineMicros: 40 * SECOND });
  return ended.kind === 'ok' ? ended.result.status : ended.error.code;
}

async function pauseAll({ agents, sleep }: LifeStage, count: number, seconds: number): Promise<void> {
  await Promise.all(ids(count).map((id) => agents.create(id, { name: id })));
  await Promise.all(ids(count).map((id) => agents.send(id, use('pause_heartbeats', `{"seconds":${seconds}}`))));
  await sleep(2 * SECOND);
}

test.each([
  ['nested arguments for its memory', use('working_set', `{"key":"k","value":${NESTED}}`), '1'],
  ['nested arguments for a tool', use('pay', `{"value":${NESTED}}`), '1'],
  ['a number beyond all floats', use('pay', '{"value":1e999}'), '1'],
  ['a nested result of a tool', use('pay'), NESTED],
])('a message ends, and the agent goes on, after %s', async (_, text, toolResult) => {
  const { result } = await oneNode(async (stage) => [await converse(stage, text), await converse(stage, HELLO)], { toolResult });
  // How deep a value may be depends on the version of Node.
  expect(result).toEqual([expect.stringMatching(/^(done|failed)$/), 'done']);
});

test.each([
  ['too-large', 'failed'],
  ['corrupted', 'timeout'],
] as const)('a step that always fails as %s is reported, and its message ends with %s', async (code, end) => {
  replace(
    commits,
    'commitWrites',
    (commitWrites) => (runtime, transaction, plan) =>
      plan.writes.entries.has('memory/core') ? Promise.reject(new KelpieError(code, 'a test')) : commitWrites(runtime, transaction, plan),
  );
  const { result, eventLog } = await oneNode((stage) => converse(stage, use('memory_set', '{"label":"l","text":"t"}')));
  expect(result).toBe(end);
  expect(eventsOf(eventLog, 'work.fail')[0]?.body).toMatchObject({ work: 'agent-step', actor: 'agents:a', code });
});

test('an agent responds while 1000 others pause', { tags: 'slow' }, async () => {
  const { result } = await oneNode(async (stage) => {
    await pauseAll(stage, 1_000, 600);
    return converse(stage, HELLO);
  });
  expect(result).toBe('done');
});

test('steps that a stopping node gave back continue at the next sweep, even if they fill many pages', async () => {
  const { result } = await oneNode(
    async (stage) => {
      await pauseAll(stage, 20, 3);
      await stage.restart();
      await stage.sleep(4 * SECOND);
      return eventsOf(stage.eventLog, 'message.end').map(({ body }) => body.status);
    },
    { options: { sweepPage: 2 } },
  );
  expect(result).toEqual(Array(20).fill('done'));
});

test('sweeps go on while the sandbox of a deleted agent does not respond', async () => {
  let isStuck = false;
  replace(commits, 'commitWrites', (commitWrites) => async (runtime, transaction, plan) => {
    if (isStuck && plan.held.actor.key.startsWith('sandboxes:')) await runtime.platform.clock.sleep(20 * SECOND);
    return commitWrites(runtime, transaction, plan);
  });
  const { result } = await oneNode(async (stage) => {
    await converse(stage, use('write', '{"input":"x"}'));
    isStuck = true;
    await stage.agents.delete('a');
    const before = eventsOf(stage.eventLog, 'sweep.page').length;
    await stage.sleep(10 * SECOND);
    return { pages: eventsOf(stage.eventLog, 'sweep.page').length - before, retired: eventsOf(stage.eventLog, 'sweep.retired').length };
  });
  expect(result.retired).toBe(1);
  expect(result.pages).toBeGreaterThanOrEqual(5);
});

test('a crash during a call of the model does not count as an interruption of the tool after it', async () => {
  const { result } = await oneNode(async (stage) => {
    const ended = converse(stage, use('pay'));
    await stage.sleep(SECOND / 2);
    stage.world.kill('n1', 'test');
    await stage.sleep(SECOND);
    stage.world.restart('n1');
    return ended;
  });
  expect(result).toBe('done');
});

test('the result of a tool is kept while its agent is unavailable', async () => {
  let isBusy = false;
  replace(
    commits,
    'commitWrites',
    (commitWrites) =>
      (...given) =>
        isBusy ? Promise.reject(new KelpieError('overloaded', 'a test')) : commitWrites(...given),
  );
  const { result, eventLog } = await oneNode(async (stage) => {
    const ended = converse(stage, use('pay'));
    await stage.sleep(1.5 * SECOND);
    isBusy = true;
    await stage.sleep(10 * SECOND);
    isBusy = false;
    return ended;
  });
  expect(result).toBe('done');
  expect(eventsOf(eventLog, 'peer.call').map(({ body }) => body.service)).toEqual(['model', 'tools', 'model']);
});

test('a deleted agent and its sandbox leave their heads and leases, although no process lives as long as keys are kept', async () => {
  const { result } = await oneNode(
    async (stage) => {
      await converse(stage, use('write'));
      await stage.agents.delete('a', { key: 'k' });
      for (let restarts = 0; restarts < 9; restarts++) {
        await stage.restart();
        await stage.sleep(7 * SECOND);
      }
      return stage.storedKeys(/agents|sandbox/);
    },
    { options: { keptMicros: 10 * SECOND } },
  );
  expect(result.map((key) => /head$|leases/.exec(key)?.[0] ?? key)).toEqual(['head', 'head', 'leases', 'leases']);
});

test('the files of a deleted agent go, even if its id is used again at once', async () => {
  const { result } = await oneNode(async (stage) => {
    await converse(stage, use('write'));
    const before = await stage.storedKeys(/files/);
    await stage.agents.delete('a');
    await stage.agents.create('a', { name: 'again' });
    await stage.sleep(10 * SECOND);
    return [before.length, await stage.storedKeys(/files|replaced/)];
  });
  expect(result).toEqual([1, []]);
});
