import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { programs } from '../../../runner/fixtures/recorded.js';
import { testBothWays } from '../fixtures/both-ways.js';
import { resultOf } from '../fixtures/result-of.js';

testBothWays({
  'a copy reaches the other channels of that name, in order': async () => {
    const sender = new BroadcastChannel('a');
    const receiver = new BroadcastChannel('a');
    const other = new BroadcastChannel('b');
    const seen: unknown[] = [];
    for (const channel of [sender, receiver, other]) channel.onmessage = ({ data }) => seen.push([channel === receiver, data]);
    const message = new Map([[1, 'one']]);
    sender.postMessage(message);
    message.clear();
    sender.postMessage(2);
    while (seen.length < 2) await once(receiver, 'message');
    for (const channel of [sender, receiver, other]) channel.close();
    return [seen, sender.name, sender instanceof BroadcastChannel];
  },
  'wrong messages, and a closed channel': async () => {
    const channel = new BroadcastChannel('a');
    const errorOf = (message: unknown): unknown => {
      try {
        return channel.postMessage(message);
      } catch (error) {
        return (error as Error).name;
      }
    };
    return [errorOf(Symbol('s')), errorOf(1), channel.close(), errorOf(1)];
  },
});

test('threads share their channels, and an open one keeps its thread running, as in Node', async () => {
  const main = programs({
    'main.mjs': `import { BroadcastChannel, isMainThread, receiveMessageOnPort, Worker } from 'node:worker_threads';
      const channel = new BroadcastChannel('a');
      const polled = new BroadcastChannel('a').unref();
      if (isMainThread) {
        channel.postMessage('polled');
        console.log(receiveMessageOnPort(polled).message);
        channel.onmessage = ({ data }) => { console.log(data); channel.postMessage('pong'); };
        new Worker(new URL(import.meta.url)).on('exit', () => channel.close());
      } else {
        channel.postMessage('ping');
        channel.onmessage = ({ data }) => { channel.postMessage('got ' + data); channel.close(); };
      }`,
  })('main.mjs');
  const logs = await resultOf(async (sim) => {
    const hosts = [sim.host('a', main), sim.host('b', main)];
    for (const host of hosts) await host.finished;
    return hosts.map((host) => host.logs.slice(0, 2));
  });
  const real = execFileSync(process.execPath, [main], { encoding: 'utf8' }).split('\n').slice(0, 2);
  expect([real, logs]).toEqual([
    ['polled', 'ping'],
    [real, real],
  ]);
});
