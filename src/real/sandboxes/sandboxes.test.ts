// @module-tag slow
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readdir, readFile, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { open as openLmdb } from 'lmdb';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { failsInSandbox, sandboxesContract, type SandboxesUnderTest } from '../../fixtures/sandboxes-contract.js';
import type { SandboxCommand, SandboxError } from '../../core/ports.js';
import { writeWasmPrograms } from '../fixtures/wasm-programs.js';
import type { CommandRunner } from './command-runner.js';
import { isRealRoot } from './other-user.js';
import { ProcessCommands } from './process-commands.js';
import { openSandboxes, RealSandboxes } from './real-sandboxes.js';
import { sandboxSettings } from './sandbox-settings.js';
import { unpackHome } from './unpack-home.js';
import { WasmCommands } from './wasm-commands.js';

const image = { name: 'test', version: '1.0.0' };
const MEMORY = 32 * 1_048_576;
const shell = (script: string): readonly string[] => ['/bin/sh', '-c', script, 'sh'];
const programs = {
  arguments: shell(`[ $# = 0 ] || printf '%s\\0' "$@"`),
  append: shell('cat >> "$1"; cat "$1"'),
  fail: shell('echo broken >&2; exit 3'),
  flood: shell('while :; do echo xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx; done'),
  spin: shell('while :; do :; done'),
  grow: shell('x=xxxxxxxxxxxxxxxx; while :; do x="$x$x"; done'),
  shell: ['/bin/sh', '-c'],
};
const command = (program: string, ...args: readonly string[]): SandboxCommand => ({
  program,
  args,
  timeoutMicros: 20_000_000,
  outputBytesMax: 100_000,
});

const bubblewrap = (process.env['PATH'] ?? '')
  .split(delimiter)
  .map((folder) => join(folder, 'bwrap'))
  .find(existsSync);
const walled = new ProcessCommands(
  sandboxSettings.parse({ image, isolation: 'bubblewrap', programs, memoryBytesMax: MEMORY }) as ConstructorParameters<
    typeof ProcessCommands
  >[0],
  bubblewrap,
);
const limited = new ProcessCommands(
  sandboxSettings.parse({
    image,
    isolation: 'limits-only',
    programs,
    memoryBytesMax: MEMORY,
    fileBytesMax: 10_240,
    reachesEverything: true,
  }) as ConstructorParameters<typeof ProcessCommands>[0],
);

let folder: string;
let wasm: WasmCommands;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'sandboxes-'));
  wasm = await WasmCommands.load({
    image,
    isolation: 'wasm',
    programs: await writeWasmPrograms(folder),
    memoryBytesMax: MEMORY,
    fileBytesMax: 10_240,
  });
});
afterAll(() => rm(folder, { recursive: true }));

async function sandboxesOf(runner: CommandRunner): Promise<SandboxesUnderTest & { readonly directory: string }> {
  const directory = await mkdtemp(join(tmpdir(), 'sandboxes-'));
  return {
    directory,
    sandboxes: new RealSandboxes(directory, image, runner),
    run: (body) => body(),
    close: () => rm(directory, { recursive: true }),
  };
}

sandboxesContract('processes with limits', () => sandboxesOf(limited));
sandboxesContract('WebAssembly programs', () => sandboxesOf(wasm));

describe.skipIf(bubblewrap === undefined)('with bubblewrap', () => {
  sandboxesContract('processes in namespaces', () => sandboxesOf(walled));

  test('a program reaches neither the files nor the network of the node', async () => {
    const { sandboxes, directory, close } = await sandboxesOf(walled);
    const secret = join(folder, 'secret');
    await writeFile(secret, 'secret');
    const server = createServer((socket) => socket.end('reached'));
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve);
    });
    const sandbox = await sandboxes.create();
    const read = await sandbox.run(command('shell', `cat ${secret} || echo refused; ls ${directory} || echo refused`));
    expect(Buffer.from(read.output).toString()).toBe('refused\nrefused\n');
    const table = await readFile('/proc/net/tcp', 'utf8');
    const { port } = server.address() as AddressInfo;
    expect(table).toContain(port.toString(16).toUpperCase().padStart(4, '0'));
    const visible = await sandbox.run(command('shell', 'ls /home/sandbox; pwd; id -u; ls /proc | grep -c "^[0-9]"'));
    expect(Buffer.from(visible.output).toString()).toMatch(/^\/home\/sandbox\n65534\n[1-6]\n$/);
    const devices = await sandbox.run(command('shell', 'tail -n +3 /proc/net/dev | cut -d: -f1 | tr -d " "'));
    expect(Buffer.from(devices.output).toString()).toBe('lo\n');
    // It is a loopback of its own, without the server of this test.
    const sockets = await sandbox.run(command('shell', 'tail -n +2 /proc/net/tcp'));
    expect(Buffer.from(sockets.output).toString()).toBe('');
    server.close();
    await close();
  });

  test.each([64, null])('with processesMax %s, a program is not root for the kernel', async (processesMax) => {
    const sandboxes = await openSandboxes(join(folder, 'homes'), { ...settingsOfBubblewrap(), processesMax });
    onTestFinished(() => sandboxes.close());
    const sandbox = await sandboxes.create();
    await sandbox.run(command('shell', 'touch own'));
    expect((await stat(join(folder, 'homes', sandbox.id, 'own'))).uid).toBe(isRealRoot() ? 65_534 : process.getuid?.());
  });

  test('files outside of the home cannot fill the memory', async () => {
    const { sandboxes, close } = await sandboxesOf(walled);
    const script = `for at in /tmp /dev/shm /dev /home /; do head -c ${MEMORY + 4_096} /dev/zero > $at/f; cat $at/f | wc -c; done`;
    const { output } = await (await sandboxes.create()).run(command('shell', script));
    expect(Buffer.from(output).toString()).toBe(`${MEMORY}\n${MEMORY}\n0\n0\n0\n`);
    await close();
  });

  test.each([
    [8, false],
    [64, true],
    [null, true],
  ])('with processesMax %s, twenty processes start: %s, in each of four sandboxes at once', async (processesMax, starts) => {
    const settings = sandboxSettings.parse({ image, isolation: 'bubblewrap', programs, processesMax });
    const sandboxes = await openSandboxes(join(folder, 'homes'), settings);
    const crowd = command('shell', `${'timeout 9 '.repeat(19)}sleep 0.3`);
    const results = await Promise.all([1, 2, 3, 4].map(async () => (await sandboxes.create()).run(crowd)));
    expect(results.map(({ exitCode }) => exitCode === 0)).toEqual(Array(4).fill(starts));
    await sandboxes.close();
  });

  test('a program has no capabilities, reads deep directories of `readable`, and changes the files that it was given', async () => {
    const settings = sandboxSettings.parse({
      image,
      isolation: 'bubblewrap',
      programs,
      readable: ['/usr', '/bin', '/lib', '/lib64', '/etc/passwd'],
    });
    const sandboxes = await openSandboxes(join(folder, 'homes'), settings);
    const sandbox = await sandboxes.create(gzipSync('[["a",448,null],["a/b",384,"eA=="]]'));
    const script = 'echo y >> a/b; cat a/b; head -c 4 /etc/passwd; grep -cE "^Cap(Inh|Prm|Eff|Amb):.0+$" /proc/self/status';
    expect(Buffer.from((await sandbox.run(command('shell', script))).output).toString()).toBe('xy\nroot4\n');
    await sandboxes.close();
  });

  test.each([
    [['/opt'], 'readable replaces the default list'],
    [['/usr', '/bin', '/lib', '/lib64', '/home/'], 'instead of /home/'],
  ])('a start that fails with readable %j names this setting', async (readable, advice) => {
    await expect(openSandboxes(join(folder, 'homes'), { ...settingsOfBubblewrap(), readable })).rejects.toThrow(advice);
  });

  test("a command sees none of the node's files in a readable directory, except its own program and what is listed", async () => {
    const outer = await mkdtemp('/tmp/kelpie-readable-');
    onTestFinished(() => rm(outer, { recursive: true }));
    await chmod(outer, 0o755);
    const files = [
      'real/other',
      'real/secret',
      'real/store/data',
      'real/app/.env',
      'real/app/tool.sh',
      'real/app/shown/a',
      'real/app/shown/key',
    ];
    for (const file of files) {
      await mkdir(join(outer, file, '..'), { recursive: true });
      await writeFile(join(outer, file), 'echo content');
    }
    await symlink('real', join(outer, 'link'));
    const settings = sandboxSettings.parse({
      image,
      isolation: 'bubblewrap',
      programs: { ...programs, tool: ['/bin/sh', join(outer, 'link/app/tool.sh')] },
      readable: ['/usr', '/bin', '/lib', '/lib64', join(outer, 'link'), join(outer, 'link/app/shown')],
    });
    const inReal = (paths) => paths.map((path) => join(outer, 'real', path));
    const own = {
      application: [...inReal(['app']), '/usr', '/'],
      private: inReal(['secret', 'store', 'app/shown/key', 'app/.env', 'absent']),
    };
    const sandboxes = await openSandboxes(join(folder, 'homes'), settings, own);
    onTestFinished(() => sandboxes.close());
    const script = `cd ${outer}/link; grep -rl content . | sort; ls -A app; touch app/new 2>&1 | grep -c Read-only`;
    const { output } = await (await sandboxes.create()).run(command('shell', script));
    expect(Buffer.from(output).toString()).toBe('./app/shown/a\n./app/tool.sh\n./other\nshown\ntool.sh\n1\n');
  });

  test('a directory of `readable` below /tmp is visible and read-only, and the rest of /tmp is private', async () => {
    const outer = await mkdtemp('/tmp/kelpie-readable-');
    onTestFinished(() => rm(outer, { recursive: true }));
    await chmod(outer, 0o755);
    await mkdir(join(outer, 'shown'), { mode: 0o777 });
    await writeFile(join(outer, 'shown', 'file'), 'seen\n');
    await writeFile(join(outer, 'hidden'), '');
    const readable = ['/usr', '/bin', '/lib', '/lib64', join(outer, 'shown')];
    const sandboxes = await openSandboxes(join(folder, 'homes'), { ...settingsOfBubblewrap(), readable });
    const script = `cd ${outer}; cat shown/file; ls; touch shown/new 2>&1 | grep -c Read-only; touch /tmp/own && echo own`;
    const { output } = await (await sandboxes.create()).run(command('shell', script));
    expect(Buffer.from(output).toString()).toBe('seen\nshown\n1\nown\n');
    await sandboxes.close();
  });
});

test.for([
  { isolation: 'limits-only', reachesEverything: true },
  { isolation: 'bubblewrap' },
  { isolation: 'bubblewrap', processesMax: null },
])('a command has only its three streams and its own variables: %j', async (settings, { skip }) => {
  skip(settings.isolation === 'bubblewrap' && bubblewrap === undefined);
  // LMDB leaves its descriptor open across exec.
  const store = openLmdb({ path: await mkdtemp(join(folder, 'store-')), noSubdir: false });
  onTestFinished(() => store.close());
  const sandboxes = await openSandboxes(join(folder, 'homes'), sandboxSettings.parse({ image, programs, ...settings }));
  onTestFinished(() => sandboxes.close());
  const script = 'for fd in /dev/fd/*; do [ -e $fd ] && echo ${fd##*/}; done; env | cut -d= -f1 | grep -vx -e _ -e SHLVL | sort';
  const { output } = await (await sandboxes.create()).run(command('shell', script));
  expect(Buffer.from(output).toString().trim().split('\n')).toEqual(['0', '1', '2', 'HOME', 'LANG', 'PATH', 'PWD']);
});

test('a node refuses to start where its sandboxes cannot keep programs in', async () => {
  const { directory, close } = await sandboxesOf(limited);
  const missing = new ProcessCommands({ ...settingsOfBubblewrap(), programs: { shell: ['/bin/sh'] } }, join(folder, 'no-bwrap'));
  await expect(missing.check(directory)).rejects.toThrow(
    /^sandboxes with the isolation bubblewrap cannot start here: .*no-bwrap.*; install bubblewrap/,
  );
  await close();
});

const settingsOfBubblewrap = (): ConstructorParameters<typeof ProcessCommands>[0] =>
  sandboxSettings.parse({ image, isolation: 'bubblewrap', programs }) as ConstructorParameters<typeof ProcessCommands>[0];

test('settings name the isolation, and limits only have to be accepted in writing', () => {
  const problem = (value: object): string => JSON.stringify(sandboxSettings.safeParse({ image, programs, ...value }).error?.issues);
  expect(problem({})).toContain('isolation');
  expect(problem({ isolation: 'limits-only' })).toContain('such programs reach every file and the network');
  expect(problem({ isolation: 'wasm' })).toContain('programs');
  expect(sandboxSettings.safeParse({ image: { ...image, version: '1' }, isolation: 'wasm', programs: {} }).success).toBe(false);
});

test('a program that is no module is refused with its name and file', async () => {
  const file = join(folder, 'text.wasm');
  await writeFile(file, 'no module');
  await failsInSandbox(
    'invalid-argument',
    openSandboxes(folder, sandboxSettings.parse({ image, isolation: 'wasm', programs: { text: file } })),
  );
});

test('what a program leaves running ends with its command, and files have a limit', async () => {
  const { sandboxes, directory, close } = await sandboxesOf(limited);
  const sandbox = await sandboxes.create();
  const home = join(directory, sandbox.id);
  expect((await sandbox.run(command('shell', '(while :; do echo on > beat; done) & sleep 0.05'))).exitCode).toBe(0);
  const beat = await stat(join(home, 'beat'));
  await sandbox.run(command('shell', 'sleep 0.05'));
  expect((await stat(join(home, 'beat'))).mtimeMs).toBe(beat.mtimeMs);
  const long = await sandbox.run(command('shell', 'head -c 20000 /dev/zero > long'));
  expect(long.exitCode).not.toBe(0);
  expect((await readFile(join(home, 'long'))).length).toBe(10_240);
  await close();
});

test('a WebAssembly program can neither signal the node, nor close its streams, nor leave its home', async () => {
  const { sandboxes, directory, close } = await sandboxesOf(wasm);
  const sandbox = await sandboxes.create();
  expect((await sandbox.run(command('meddle'))).exitCode).toBe(58);
  // The parent of its root is its root.
  await sandbox.run(command('append', '../outside'));
  expect([await readdir(directory), await readdir(join(directory, sandbox.id))]).toEqual([[sandbox.id], ['outside']]);
  await close();
});

test('a WebAssembly program sleeps until its first timer, and can be ended meanwhile', async () => {
  const { sandboxes, close } = await sandboxesOf(wasm);
  const sandbox = await sandboxes.create();
  for (const program of ['nap', 'nap-until']) expect((await sandbox.run(command(program))).exitCode).toBe(42);
  await failsInSandbox('timeout', sandbox.run({ ...command('hibernate'), timeoutMicros: 500_000 }));
  await close();
});

describe.skipIf(!existsSync('/proc/self/fd'))('a WebAssembly command leaves no file open', () => {
  async function openFilesIn(directory: string): Promise<readonly string[]> {
    const descriptors = await readdir('/proc/self/fd');
    // The descriptor of the listing itself is closed by now.
    const paths = await Promise.all(descriptors.map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => '')));
    return paths.filter((path) => path.startsWith(directory));
  }

  test.each([
    ['open-return', 0],
    ['open-exit', 3],
    ['open-trap', 134],
    ['open-as-streams', 0],
    ['open-flood', 'too-large'],
    ['open-poll', 'timeout'],
    ['open-spin', 'timeout'],
    ['hibernate', 'timeout'],
    ['private-memory', 134],
    ['empty-memory', 0],
    ['unknown-import', 'not-started'],
  ])('when %s ends with %s', async (program, expected) => {
    const { sandboxes, directory, close } = await sandboxesOf(wasm);
    onTestFinished(close);
    const sandbox = await sandboxes.create();
    const outcome = await sandbox.run({ ...command(program), ...(expected === 'timeout' ? { timeoutMicros: 500_000 } : {}) }).then(
      ({ exitCode }) => exitCode,
      ({ code }: SandboxError) => code,
    );
    expect([outcome, await openFilesIn(directory)]).toEqual([expected, []]);
  });

  test('when its sandbox ends while it computes, and closes none of another sandbox', async () => {
    const { sandboxes, directory, close } = await sandboxesOf(wasm);
    onTestFinished(close);
    const [first, second] = [await sandboxes.create(), await sandboxes.create()];
    const ended = [first, second].map((one) => failsInSandbox('ended', one.run(command('open-spin'))));
    await expect.poll(() => openFilesIn(directory), { timeout: 10_000 }).toHaveLength(8);
    await first.destroy();
    expect(await openFilesIn(join(directory, second.id))).toHaveLength(4);
    await second.destroy();
    await Promise.all(ended);
    expect(await openFilesIn(directory)).toEqual([]);
  });
});

test('links are not packed, and packed paths stay inside', async () => {
  const { sandboxes, directory, close } = await sandboxesOf(limited);
  const sandbox = await sandboxes.create();
  await symlink(folder, join(directory, sandbox.id, 'out'));
  await failsInSandbox('invalid-argument', sandbox.pack(100_000));
  for (const path of ['../x', '/x', 'a/../../x', 'a//b', '', '.', 'a/', 'a\0']) {
    const bytes = gzipSync(JSON.stringify([[path, 0o600, '']]));
    await failsInSandbox('damaged', unpackHome(join(directory, sandbox.id), bytes));
  }
  await close();
});

test('a locked folder is refused by its name, and is removed with its sandbox', async () => {
  // No mode stops root.
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) process.seteuid?.(65_534);
  try {
    const { sandboxes, directory, close } = await sandboxesOf(limited);
    const sandbox = await sandboxes.create();
    await mkdir(join(directory, sandbox.id, 'locked', 'inner'), { recursive: true });
    await chmod(join(directory, sandbox.id, 'locked'), 0);
    await expect(sandbox.pack(100_000)).rejects.toMatchObject({
      code: 'invalid-argument',
      message: expect.stringMatching(/^locked cannot be kept/),
    });
    await sandbox.destroy();
    expect(await readdir(directory)).toEqual([]);
    await close();
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
});

test('sandboxes of an earlier process are listed and can be removed', async () => {
  const { sandboxes, directory, close } = await sandboxesOf(limited);
  const { id } = await sandboxes.create();
  const later = new RealSandboxes(directory, image, limited);
  expect(await later.list()).toEqual([id]);
  await later.destroy(id);
  expect(await readdir(directory)).toEqual([]);
  await close();
});

test('a relative directory gives sandboxes an absolute home', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'kelpie-relative-'));
  const sandboxes = await openSandboxes(
    relative('.', directory),
    sandboxSettings.parse({ image, isolation: 'limits-only', reachesEverything: true, programs }),
  );
  try {
    const sandbox = await sandboxes.create();
    const { output } = await sandbox.run(command('shell', 'printf %s "$HOME"'));
    expect(Buffer.from(output).toString()).toBe(join(directory, sandbox.id));
  } finally {
    await sandboxes.close();
    await rm(directory, { recursive: true });
  }
});

test('arguments that the system rejects fail as a program that did not start', async () => {
  const { sandboxes, close } = await sandboxesOf(limited);
  const sandbox = await sandboxes.create();
  for (const argument of ['x'.repeat(3_000_000), '\0']) await failsInSandbox('not-started', sandbox.run(command('arguments', argument)));
  await close();
});
