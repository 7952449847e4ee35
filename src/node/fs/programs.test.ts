/** Small programs that use handles, streams, directories and options have the same results with Node's own `fs` and on the simulated disk. */
import type { EventEmitter } from 'node:events';
import * as nodeFs from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { BothWorlds, type Fs } from './fixtures/both.js';

const worlds = new BothWorlds();
afterAll(() => worlds.close());

/** The fields of an error that programs read. */
async function failureOf(action: () => unknown): Promise<unknown> {
  try {
    return { value: await action() };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const { name, message, code, syscall } = error as NodeJS.ErrnoException;
    return { name, message, code, syscall };
  }
}

const textOf = async (stream: AsyncIterable<unknown>): Promise<string[]> => {
  const parts: string[] = [];
  for await (const part of stream) parts.push(String(part));
  return parts;
};

const programs: Readonly<Record<string, (fs: Fs) => Promise<unknown>>> = {
  'a file handle reads, writes and closes': async ({ promises }) => {
    const handle = await promises.open('f', 'w+');
    const results: unknown[] = [
      await handle.write('hello world'),
      await handle.write(Buffer.from('HELLO'), 1, 3, 0),
      (await handle.write(Buffer.from('xyz'), 2, null, 10)).bytesWritten,
      (await handle.read(Buffer.alloc(5), 0, 5, 0)).buffer.toString(),
      (await handle.read({ buffer: Buffer.alloc(4), position: 7 })).bytesRead,
      (await handle.read(Buffer.alloc(4), { position: 2, length: 2 })).buffer.toString(),
      (await handle.readv([Buffer.alloc(2), Buffer.alloc(3)], 1)).buffers.map(String),
      (await handle.writev([Buffer.from('1'), Buffer.from('23')], 4)).bytesWritten,
      await handle.readFile('utf8'),
      (await handle.stat()).size,
    ];
    await handle.truncate(4);
    await handle.appendFile('!');
    await handle.sync();
    await handle.datasync();
    await handle.chmod(0o600);
    await handle.utimes(1, 2.5);
    const { mtimeMs, mode } = await handle.stat();
    const closed: string[] = [];
    (handle as unknown as EventEmitter).on('close', () => closed.push('closed')); // the types of Node leave it out
    const reading = handle.readFile();
    await handle.close();
    results.push(mtimeMs, mode, handle.fd, closed, String(await reading), await failureOf(() => handle.read()), await handle.close());
    return [...results, await promises.readFile('f', 'latin1')];
  },
  'a handle is also a file for other functions': async ({ promises }) => {
    const handle = await promises.open('f', 'a+');
    await promises.writeFile(handle, 'one');
    await promises.appendFile(handle, 'two');
    const seen = await promises.readFile('f', 'utf8');
    await handle.close();
    return seen;
  },
  'streams write and read parts of a file': async (fs) => {
    await pipeline(Readable.from(['one ', 'two ', 'three']), fs.createWriteStream('s'));
    await pipeline(Readable.from(['TWO']), fs.createWriteStream('s', { flags: 'r+', start: 4 }));
    await pipeline(Readable.from(['!']), fs.createWriteStream('s', { flags: 'a' }));
    const stream = fs.createReadStream('s', { start: 4, end: 9, encoding: 'utf8', highWaterMark: 4 });
    return [await textOf(stream), stream.bytesRead, stream.path, stream.destroyed, fs.readFileSync('s', 'utf8')];
  },
  'a stream of a missing file emits its error': (fs) => failureOf(() => textOf(fs.createReadStream('missing'))),
  'a stream calls back in order': (fs) =>
    new Promise((resolve) => {
      const events: string[] = [];
      const stream = fs.createWriteStream('s');
      for (const name of ['open', 'ready', 'finish']) stream.on(name, () => events.push(name));
      stream.on('close', () => resolve([...events, 'close', stream.bytesWritten, fs.readFileSync('s', 'utf8')]));
      stream.write('a');
      stream.write('b');
      stream.end('c');
    }),
  'streams of a handle close it': async ({ promises }) => {
    const writing = await promises.open('s', 'w');
    await pipeline(Readable.from(['line 1\n', 'line 2\r\nline 3']), writing.createWriteStream());
    const reading = await promises.open('s');
    const lines: string[] = [];
    for await (const line of reading.readLines()) lines.push(line);
    return [writing.fd, reading.fd, lines];
  },
  'large files pass whole through streams and copies': async (fs) => {
    const content = Buffer.from(Uint8Array.from({ length: 300_000 }, (_, i) => (i * 7 + (i >> 8)) & 0xff));
    fs.writeFileSync('big', content);
    await pipeline(fs.createReadStream('big'), fs.createWriteStream('copy'));
    await fs.promises.copyFile('copy', 'again');
    return [Buffer.compare(await fs.promises.readFile('again'), content), fs.statSync('again').size];
  },
  'data comes in pieces': async ({ promises }) => {
    await promises.writeFile('f', ['a', 'b', 'c']);
    await promises.appendFile('f', 'd');
    await promises.writeFile('g', Readable.from(['x', 'y']));
    await promises.writeFile('h', new Uint16Array([0x6161, 0x6262]));
    return Promise.all(['f', 'g', 'h'].map((path) => promises.readFile(path, 'utf8')));
  },
  'directories are read one by one, and recursively': async (fs) => {
    fs.mkdirSync('d/e/f', { recursive: true });
    for (const path of ['d/1', 'd/e/2', 'd/e/f/3']) fs.writeFileSync(path, path);
    const names: string[] = [];
    for await (const entry of await fs.promises.opendir('d')) names.push(`${entry.parentPath}:${entry.name}:${entry.isFile()}`);
    const directory = fs.opendirSync('d/e');
    const first = directory.readSync()?.name;
    directory.closeSync();
    return [
      names.sort(),
      [directory.path, ['2', 'f'].includes(String(first)), await failureOf(() => directory.readSync())],
      fs.readdirSync('d', { recursive: true }).map(String).sort(),
      fs
        .readdirSync('d', { recursive: true, withFileTypes: true })
        .map(({ name }) => name)
        .sort(),
      (await fs.promises.readdir('d', { recursive: true })).sort(),
      fs.readdirSync('d', 'buffer').map(String),
      await failureOf(() => fs.promises.opendir('missing')),
    ];
  },
  'trees are copied': async (fs) => {
    fs.mkdirSync('a/b', { recursive: true });
    fs.writeFileSync('a/f', 'f', { mode: 0o640 });
    fs.writeFileSync('a/b/g', 'g');
    fs.symlinkSync('f', 'a/l');
    fs.cpSync('a', 'c', { recursive: true });
    await fs.promises.cp('a', 'd/e', { recursive: true, filter: (path) => Promise.resolve(!path.endsWith('b')) });
    fs.writeFileSync('c/f', 'kept');
    fs.rmSync('a/l');
    fs.cpSync('a', 'c', { recursive: true, force: false });
    const codes = [
      () => fs.cpSync('a', 'x'),
      () => fs.cpSync('a/f', 'c'),
      () => fs.cpSync('a/f', 'c/f', { force: false, errorOnExist: true }),
      () => fs.cpSync('a', 'a/b/c', { recursive: true }),
    ].map(async (action) => ((await failureOf(action)) as { code?: string }).code);
    const tree = fs.readdirSync('.', { recursive: true }).map(String).sort();
    return [tree, fs.readFileSync('c/f', 'utf8'), fs.readlinkSync('c/l'), fs.statSync('d/e/f').mode, await Promise.all(codes)];
  },
  'times can be set and read': async (fs) => {
    fs.writeFileSync('f', '');
    fs.utimesSync('f', new Date(1_000_000_000_123), 1_500_000_000);
    const { atimeMs, mtime } = fs.statSync('f');
    const { mtimeNs, mtimeMs, size } = fs.statSync('f', { bigint: true });
    fs.symlinkSync('f', 'l');
    await fs.promises.lutimes('l', 3, 4);
    return [atimeMs, mtime, mtimeNs, mtimeMs, size, fs.lstatSync('l').mtimeMs, fs.statSync('l').mtimeMs];
  },
  'files report what they are': async (fs) => {
    fs.mkdirSync('d');
    fs.symlinkSync('d', 'l');
    const seen = [fs.statSync('d'), fs.lstatSync('l'), fs.lstatSync('l', { bigint: true })];
    return [
      seen.map((each) => [each.isFile(), each.isDirectory(), each.isSymbolicLink(), each.isFIFO(), each.isSocket()]),
      seen[0] instanceof fs.Stats,
      fs.statSync('missing', { throwIfNoEntry: false }),
      fs.lstatSync('d/x', { throwIfNoEntry: false }),
      // Later versions of Node compute the dates on demand.
      [fs.statSync('d'), fs.statSync('d', { bigint: true })].map((each) =>
        Object.keys(each)
          .filter((key) => !key.endsWith('time'))
          .sort(),
      ),
    ];
  },
  'promisified functions have the results of Node': async (fs) => {
    const fd = await promisify(fs.open)('f', 'w+');
    const results = [
      await promisify(fs.write)(fd, Buffer.from('text')),
      await promisify(fs.read)(fd, Buffer.alloc(4), 0, 4, 0),
      await promisify(fs.exists)('f'),
      await promisify(fs.stat)('missing').catch((error: NodeJS.ErrnoException) => error.code),
    ];
    await promisify(fs.close)(fd);
    return results;
  },
  'a call can be aborted': async (fs) => {
    fs.writeFileSync('f', 'x');
    const signal = AbortSignal.abort();
    return [
      await failureOf(() => fs.promises.readFile('f', { signal })),
      await failureOf(() => fs.promises.writeFile('f', 'y', { signal })),
      await new Promise((resolve) => fs.readFile('f', { signal }, (error) => resolve(error?.name))),
      fs.readFileSync('f', 'utf8'),
    ];
  },
  'paths may be buffers and addresses': async (fs) => {
    fs.writeFileSync(Buffer.from('f'), 'x');
    return [fs.readFileSync(pathToFileURL(fs.realpathSync('f')), 'utf8'), fs.realpathSync.native('./f') === fs.realpathSync('f')];
  },
  'temporary directories have new names': async (fs) => {
    const [one, two] = [fs.mkdtempSync('t-'), await fs.promises.mkdtemp('t-')];
    return [one.length, two.startsWith('t-'), one === two, fs.statSync(one).mode, await failureOf(() => fs.mkdtempSync('no/t-'))];
  },
};

describe('as with Node', () => {
  test.each(Object.entries(programs))('%s', async (_, program) => {
    expect(await worlds.simulated(program)).toEqual(await worlds.onNode(program));
  });
});

/** Arguments that are wrong in every form. */
const mistakes: Readonly<Record<string, (fs: Fs) => unknown>> = {
  'no path': (fs) => Reflect.apply(fs.readFileSync, fs, []),
  'a number as path': (fs) => Reflect.apply(fs.statSync, fs, [5]),
  'an object as path': (fs) => Reflect.apply(fs.mkdirSync, fs, [{}]),
  'a null byte': (fs) => fs.statSync('a\0b'),
  'a promise without a path': (fs) => Reflect.apply(fs.promises.readFile, fs, []),
  'no callback': (fs) => Reflect.apply(fs.readFile, fs, ['f']),
  'no callback for stat': (fs) => Reflect.apply(fs.stat, fs, ['f']),
  'unknown flags': (fs) => fs.openSync('f', 'q'),
  'mixed flags': (fs) => fs.openSync('f', 'rx'),
  'an unknown encoding': (fs) => fs.readFileSync('f', 'utf9' as BufferEncoding),
  'a number as data': (fs) => Reflect.apply(fs.writeFileSync, fs, ['f', 5]),
  'no data': (fs) => Reflect.apply(fs.promises.writeFile, fs, ['f']),
  'letters as mode': (fs) => fs.chmodSync('f', 'rwx'),
  'a text as descriptor': (fs) => Reflect.apply(fs.readSync, fs, ['3', Buffer.alloc(1)]),
  'a negative descriptor': (fs) => fs.readSync(-1, Buffer.alloc(1)),
  'an array as buffer': (fs) => Reflect.apply(fs.readSync, fs, [3, [1]]),
  'a length beyond the buffer': (fs) => fs.readSync(3, Buffer.alloc(2), 1, 5, 0),
  'a fraction as length': (fs) => fs.truncate('f', 1.5, () => {}),
  'a text as recursive': (fs) => Reflect.apply(fs.mkdirSync, fs, ['d', { recursive: 'yes' }]),
};

test.each(Object.entries(mistakes))('%s is the same mistake as with Node', async (_, mistake) => {
  const program = (fs: Fs): Promise<unknown> => failureOf(() => mistake(fs));
  expect(await worlds.simulated(program)).toEqual(await worlds.onNode(program));
});

test('every function of Node exists', async () => {
  await worlds.simulated(async (fs) => {
    const missing = (own: object, real: object): string[] =>
      Object.keys(real).filter((key) => !(key in own) && Reflect.get(real, key) !== undefined);
    expect([missing(fs, nodeFs), missing(fs.promises, nodeFs.promises)]).toEqual([['default'].filter((key) => key in nodeFs), []]);
    const accessors = Object.values(Object.getOwnPropertyDescriptors(fs)).filter(({ get }) => get !== undefined);
    expect(accessors).toEqual([]);
  });
});
