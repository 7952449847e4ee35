// node cluster.mjs write FOLDER PORTS SIGTERM|SIGKILL
//   starts two real nodes, stores data through the HTTP front, and ends them with that signal
// node cluster.mjs read FOLDER PORTS
//   starts nodes on that folder (which changes it) and compares what they answer
// It uses public interfaces only. node_modules/kelpie-dst must be in a parent folder.
// PORTS are five free ports of 127.0.0.1, with commas.
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
const [what, dir, portList, signal = 'SIGTERM'] = process.argv.slice(2);
const manifest = createRequire(import.meta.url).resolve('kelpie-dst/package.json');
const bin = join(dirname(manifest), JSON.parse(readFileSync(manifest, 'utf8')).bin['kelpie-node']);
const ports = portList.split(',').map(Number),
  names = ['n1', 'n2'],
  at = (n) => ({ host: '127.0.0.1', port: ports[n] });
// A model that runs the text of a message in the sandbox of the agent, and then answers with the output.
const model = createServer(async (request, response) => {
  let body = '';
  for await (const part of request) body += part;
  const last = JSON.parse(body).messages.at(-1);
  response.end(
    JSON.stringify(
      last.role === 'user'
        ? { type: 'tool-call', name: 'note', arguments: { text: last.content } }
        : { type: 'text', text: last.content },
    ),
  );
}).listen(ports[4], '127.0.0.1');
mkdirSync(dir, { recursive: true });
const nodes = names.map((node, i) => {
  const file = join(dir, `${node}.json`);
  const config =
    what === 'read'
      ? JSON.parse(readFileSync(file, 'utf8'))
      : {
          node,
          dataDirectory: `${node}-data`,
          database: { kind: 'embedded', directory: 'store' },
          actors: ['../actors.mjs'],
          sandboxes: {
            isolation: 'limits-only',
            reachesEverything: true,
            image: { name: 'shell', version: '1.0.0' },
            programs: { sh: ['/bin/sh', '-c'], note: ['/bin/sh', '-c', 'cat >> notes; cat notes'] },
          },
        };
  // Only the ports of a stored configuration are replaced.
  Object.assign(config, {
    listen: at(i),
    peers: { [names[1 - i]]: at(1 - i) },
    http: { port: ports[2 + i] },
    services: { model: { baseUrl: `http://127.0.0.1:${ports[4]}` } },
  });
  writeFileSync(file, `${JSON.stringify(config, null, 2)}\n`);
  const child = spawn(process.execPath, [bin, '--config', file], { stdio: ['ignore', 'pipe', 'inherit'] });
  child.log = '';
  child.stdout.on('data', (text) => (child.log += text));
  child.ended = new Promise((resolve) => child.on('exit', (code, by) => resolve(code ?? by)));
  return child;
});
process.on('exit', () => nodes.forEach((child) => child.kill('SIGKILL')));
process.on('SIGTERM', () => process.exit(1));
async function until(name, holds) {
  for (const end = Date.now() + 180_000; !(await holds()); await sleep(300))
    if (Date.now() > end || nodes.some((child) => child.exitCode !== null))
      throw new Error(`never: ${name}\n${nodes.map((child) => child.log.slice(-800)).join('\n')}`);
}
async function ask(method, path, body, key) {
  const headers = {
    ...(body === undefined ? {} : { 'content-type': 'application/json' }),
    ...(key ? { 'idempotency-key': key } : {}),
  };
  const answer = await fetch(`http://127.0.0.1:${ports[2]}/v1/${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    }),
    json = await answer.json();
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${JSON.stringify(json)}`);
  return json;
}
const call = async (path, body = null, key) => (await ask('POST', `actors/${path}`, body, key)).result;
const shell = (id, script, portable = false) =>
  call(`sandboxes/${id}/run`, { program: 'sh', args: [script], portable });
let good = true;
const expect = (name, seen, expected) => {
  const same = isDeepStrictEqual(seen, expected);
  good &&= same;
  console.log(same ? `same: ${name}` : `DIFFERENT: ${name}\n  ${JSON.stringify(seen)}\n  ${JSON.stringify(expected)}`);
};
try {
  for (const i of [0, 1])
    await until('ready', () =>
      fetch(`http://127.0.0.1:${ports[2 + i]}/health/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  if (what === 'write') {
    await call('locker/a/put', { key: 'größe ☃', value: { list: [1, 2.5, null, 'ü'] } });
    await call('locker/a/put', { key: 'large', value: 'x'.repeat(250_000) });
    await call('locker/b/put', { key: 'k', value: true }, 'first-put');
    await call('locker/b/remind', { name: 'far', afterMicros: 9 * 365 * 86_400e6, payload: { year: 9 } });
    await call('locker/b/remind', { name: 'tick', afterMicros: 0, everyMicros: 2e6, payload: 'tock' });
    await until('a reminder fires', async () => (await call('locker/b/rings')).length > 0);
    await shell('plain', 'mkdir d; echo one > d/text; printf "#!/bin/sh\\necho ran" > tool; chmod +x tool');
    await shell('portable', 'echo two > text', true);
    await shell('resting', 'echo three > text');
    await call('sandboxes/resting/suspend');
    await ask('POST', 'agents', {
      id: 'clerk',
      name: 'Clerk',
      system: 'Keep notes.',
      tools: [{ name: 'note', program: 'note', description: 'Adds a note' }],
      blocks: [{ label: 'persona', text: 'exact ☃' }],
    });
    await ask('POST', 'agents/clerk/messages', { text: 'first note' });
  }
  const seen = {
    lockers: [await call('locker/a/show'), await call('locker/b/show')],
    reminders: await call('locker/b/reminders'),
    files: [
      await shell('plain', 'cat d/text; ./tool'),
      await shell('portable', 'cat text', true),
      ...(what === 'read'
        ? [await shell('resting', 'cat text')]
        : [{ kind: 'exit', exitCode: 0, output: 'three\n', errors: '' }]),
    ].map(({ output }) => output),
    agent: (({ id, name, system, blocks, version, incarnation }) => ({
      id,
      name,
      system,
      blocks,
      version,
      incarnation,
    }))(await ask('GET', 'agents/clerk')),
    message: (({ status, answer }) => ({ status, answer }))(await ask('GET', 'agents/clerk/messages/1')),
  };
  if (what === 'write') {
    writeFileSync(join(dir, 'expected.json'), `${JSON.stringify(seen, null, 2)}\n`);
    console.log(JSON.stringify(seen));
  } else {
    for (const [name, expected] of Object.entries(JSON.parse(readFileSync(join(dir, 'expected.json'), 'utf8'))))
      expect(name, seen[name], expected);
    expect('a write', await call('locker/a/put', { key: 'new', value: 1 }), 3);
    expect(
      'the files of the agent',
      /first note.*second note/s.test((await ask('POST', 'agents/clerk/messages', { text: 'second note' })).answer),
      true,
    );
    const [, , rung] = await call('locker/b/rings');
    await until('the stored reminder fires again', async () => (await call('locker/b/rings'))[2] > rung);
  }
} catch (error) {
  console.log(`FAILED: ${error.message}`);
  good = false;
}
for (const child of nodes) child.kill(signal);
console.log(
  'nodes ended with',
  await Promise.all(nodes.map(({ ended }) => ended)),
  good ? 'all as expected' : 'NOT as expected',
);
process.exit(good ? 0 : 1);
