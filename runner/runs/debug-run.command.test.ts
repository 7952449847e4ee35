/** `--debug` through the inspector protocol, as an editor speaks it. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import type { TraceEvent } from '../../src/core/trace.js';
import { readFileSync } from 'node:fs';
import { programs } from '../fixtures/recorded.js';

const CLI = join(import.meta.dirname, '../../dist/runner/cli.js');
const FILES = {
  'app.sim.ts': `import { redis, simulation } from 'kelpie-dst';
    export default simulation('counts', async (sim) => {
      await sim.host('cache', redis()).listening();
      await sim.host('app', './app.ts').listening();
      await sim.host('client', async () => { for (const name of ['a', 'b', 'c']) await fetch('http://app/' + name); }).finished;
    });`,
  'app.ts': `import http from 'node:http';
    import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'cache' });
    http.createServer(async ({ url }, response) => {
      const name: string = String(url);
      await redis.incr(name);
      console.log('counted', name);
      response.end();
    }).listen(80);`,
};
const RUN = ['run', '--scenario', './app.sim.ts', '--seed', '1'];

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params: {
    readonly callFrames: readonly { readonly callFrameId: string; readonly location: { readonly scriptId: string } }[];
    readonly scriptId: string;
    readonly url: string;
    readonly sourceMapURL: string;
  };
  readonly result: { readonly result: { readonly value: unknown } };
}

/** Starts Node with these arguments, attaches, and resolves at the first pause. */
async function paused(cwd: string, args: readonly string[]) {
  const child = spawn(process.execPath, args, { cwd });
  onTestFinished(() => void child.kill());
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (part: Buffer) => (stdout += part.toString()));
  const exited = once(child, 'exit');
  const url = await new Promise<string>((resolve, reject) => {
    child.stderr.on('data', (part: Buffer) => {
      stderr += part.toString();
      const [found] = /ws:\/\/127\.0\.0\.1:\S+/.exec(stderr) ?? [];
      if (found !== undefined) resolve(found);
    });
    void exited.then(() => reject(new Error(stderr)));
  });
  const socket = new WebSocket(url);
  await once(socket, 'open');
  const messages: Message[] = [];
  socket.on('message', (data: Buffer) => messages.push(JSON.parse(data.toString()) as Message));
  const until = async (matches: (message: Message) => boolean): Promise<Message> => {
    for (;;) {
      const found = messages.find(matches);
      if (found !== undefined) return found;
      if (child.exitCode !== null || stderr.includes('Waiting for the debugger to disconnect'))
        throw new Error(`it never paused: ${stderr}`);
      await sleep(20);
    }
  };
  let ids = 0;
  const call = (method: string, params: object = {}): Promise<Message> => {
    const id = ++ids;
    socket.send(JSON.stringify({ id, method, params }));
    return until((message) => message.id === id);
  };
  await call('Debugger.enable');
  await call('Runtime.runIfWaitingForDebugger');
  const [frame] = (await until(({ method }) => method === 'Debugger.paused')).params.callFrames;
  return {
    script: messages.find(({ method, params }) => method === 'Debugger.scriptParsed' && params.scriptId === frame?.location.scriptId)
      ?.params,
    evaluate: async (expression: string) =>
      (await call('Debugger.evaluateOnCallFrame', { callFrameId: frame?.callFrameId, expression })).result.result.value,
    async detach() {
      socket.close();
      return { code: (await exited)[0] as number, stdout };
    },
  };
}

function project() {
  const cwd = programs(FILES)('.');
  const run = (...more: string[]) => spawnSync(process.execPath, [CLI, ...RUN, ...more], { cwd, encoding: 'utf8' });
  return { cwd, run };
}

test('it pauses in the source of the user at a command and at a request, while time stands still and the run stays the same', {
  tags: 'full',
}, async () => {
  const { cwd, run } = project();
  const plain = run('--trace', 'events.jsonl', '--logs').stdout;
  expect(plain).toMatch(/\d\.\d{6} s {2}app {2}counted \/a\n.*counted \/b\n/);
  const events = readFileSync(join(cwd, 'events.jsonl'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as TraceEvent);
  async function pausedAt(text: string, name: string) {
    const event = events.find(({ body }) => body.type === 'handle' && Reflect.get(body, 'body') === text);
    const debugged = await paused(cwd, [
      CLI,
      ...RUN,
      '--debug',
      '--debug-port',
      '0',
      '--at',
      String(event?.index),
      '--hang-timeout',
      '100ms',
    ]);
    expect(debugged.script?.url).toMatch(/\/app\.ts/);
    expect(debugged.script?.sourceMapURL).toMatch(/^data:/);
    expect(await debugged.evaluate('url')).toBe(name);
    return debugged;
  }

  const atCommand = await pausedAt('incr /b', '/b');
  await sleep(300);
  expect(await atCommand.detach()).toEqual({ code: 0, stdout: expect.stringContaining(/hash \w+/.exec(plain)?.[0] ?? 'a hash') });

  // A read of the clock takes some simulated microseconds, even in the debugger, so this run gets another hash.
  const atRequest = await pausedAt('GET /c', '/c');
  const before = await atRequest.evaluate('Date.now()');
  await sleep(300);
  expect(await atRequest.evaluate('Date.now()')).toBe(before);
  expect((await atRequest.detach()).code).toBe(0);
});

test('it pauses at the start of a host whose function is the value of a constant', async () => {
  const cwd = programs({
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      export default simulation('starts', async (sim) => {
        const work = async (host) => {
          await host.sleep(1);
        };
        await sim.host('ann', work).finished;
      });`,
  })('.');
  spawnSync(process.execPath, [CLI, ...RUN, '--trace', 'events.jsonl'], { cwd });
  const at = readFileSync(join(cwd, 'events.jsonl'), 'utf8')
    .split('\n')
    .findIndex((line) => /"boot".*"ann"/.test(line));
  const debugged = await paused(cwd, [CLI, ...RUN, '--debug', '--debug-port', '0', '--at', String(at)]);
  expect(await debugged.evaluate('typeof host.sleep')).toBe('function');
});

test('it pauses in the case of a race, and not in the serial runs before it', { tags: 'full' }, async () => {
  const cwd = programs({
    'app.races.js': "export default { app: './app.ts', instances: 1, requests: { add: ['POST', '/'], count: ['GET', '/'] } };",
    'app.ts': `import http from 'node:http';
      let count = 0;
      let open = 0;
      http.createServer(async ({ method }, response) => {
        const seen = count;
        open++;
        await new Promise((resolve) => setTimeout(resolve, 5));
        if (method === 'POST') count = seen + 1;
        response.end(method === 'GET' ? String(count) : '');
        open--;
      }).listen(80);`,
  })('.');
  const cli = (...args: string[]) => spawnSync(process.execPath, [CLI, ...args], { cwd, encoding: 'utf8' }).stdout;
  const [{ saved }] = JSON.parse(cli('races', 'app.races.js', '--json')).findings;
  const [, second] = cli('replay', saved, '--verbose').matchAll(/handles POST.*event (\d+)/g);
  const debugged = await paused(cwd, [CLI, 'replay', saved, '--debug', '--debug-port', '0', '--at', String(second?.[1])]);
  expect(await debugged.evaluate('[method, open].join()')).toBe('POST,1');
  expect(await debugged.detach()).toMatchObject({ code: 1, stdout: expect.stringContaining('reproduced') });
});

test('under node --inspect, a thread that stands still is no hang', { tags: 'full' }, async () => {
  const cwd = programs({
    'slow.sim.ts': `import { simulation } from 'kelpie-dst';
      export default simulation('slow', async (sim) => { await sim.sleep(1); for (let turn = 0; turn < 2e9; turn++); });`,
  })('.');
  const run = (...flags: string[]) =>
    spawnSync(process.execPath, [...flags, CLI, 'run', '--scenario', './slow.sim.ts', '--seed', '1', '--hang-timeout', '100ms'], {
      cwd,
      encoding: 'utf8',
    }).stdout;
  expect(run('--inspect=127.0.0.1:0')).toContain('verdict pass');
  expect(run()).toContain('verdict hang');
});

test('wrong flags are usage errors', { tags: 'full' }, () => {
  const { run } = project();
  expect(run('--at', '3')).toMatchObject({ status: 2, stderr: expect.stringContaining('add --debug') as string });
  expect(run('--debug', '--at', '99999')).toMatchObject({ status: 2, stderr: expect.stringMatching(/only the events 0 to \d+/) as string });
});
