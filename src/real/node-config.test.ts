import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ConfigError, checkNodeConfig, readNodeConfig } from './node-config.js';

const good = {
  node: 'n1',
  listen: { host: '127.0.0.1', port: 7101 },
  peers: { n2: { host: '127.0.0.1', port: 7102 } },
  dataDirectory: 'data',
  database: { kind: 'embedded', directory: 'store' },
};

function problems(value: unknown): readonly string[] {
  try {
    checkNodeConfig('node.json', value);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.message.split('\n');
  }
  return expect.fail('expected a ConfigError');
}

describe('the configuration of a node', () => {
  let folder: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kelpie-config-'));
  });
  afterAll(() => rm(folder, { recursive: true }));

  test('has defaults', () => {
    const { peers: _, ...least } = good;
    expect(checkNodeConfig('node.json', least)).toEqual({
      ...least,
      peers: {},
      services: {},
      kelpie: {},
      agents: {},
      sandboxPool: {},
      log: { level: 'info' },
      stopMicrosMax: 60_000_000,
    });
  });

  test('relative paths start from the folder of the file', async () => {
    const file = join(folder, 'paths.json');
    await writeFile(file, JSON.stringify({ ...good, actors: ['./own.js'] }));
    const config = await readNodeConfig(file);
    expect(config.dataDirectory).toBe(join(folder, 'data'));
    expect(config.database).toEqual({ kind: 'embedded', directory: join(folder, 'store') });
    expect(config.actors).toEqual([join(folder, 'own.js')]);
    await writeFile(file, JSON.stringify({ ...good, database: { kind: 'foundationdb', clusterFile: 'fdb.cluster' } }));
    expect((await readNodeConfig(file)).database).toEqual({ kind: 'foundationdb', clusterFile: join(folder, 'fdb.cluster') });
  });

  test('only a file may have strictCalls, and only if it is on', async () => {
    const file = join(folder, 'stored.json');
    await writeFile(file, JSON.stringify({ ...good, strictCalls: true }));
    expect(await readNodeConfig(file)).not.toHaveProperty('strictCalls');
    expect(problems({ ...good, strictCalls: true })).toEqual([expect.stringContaining('strictCalls')]);
    await writeFile(file, JSON.stringify({ ...good, strictCalls: false }));
    await expect(readNodeConfig(file)).rejects.toThrow('strictCalls');
  });

  test('the model may be behind the API of a provider', () => {
    const baseUrl = 'https://models.example/v1';
    const model = { kind: 'openai', baseUrl, model: 'm-1', keyFromEnvironment: 'MODEL_KEY', options: { temperature: 0 } };
    const { services } = checkNodeConfig('node.json', { ...good, services: { model, tools: { baseUrl } } });
    expect(services).toEqual({
      model: { ...model, headers: {}, headersFromEnvironment: {} },
      tools: { baseUrl, headers: {}, headersFromEnvironment: {} },
    });
    expect(problems({ ...good, services: { tools: model } })).toEqual([
      'node.json: services.tools.kind: expected no kind, because only the service model can be openai, got "openai"',
    ]);
    expect(problems({ ...good, services: { model: { kind: 'openai', baseUrl } } })[0]).toMatch(/^node\.json: services\.model\.model: /);
  });

  const wrong: readonly (readonly [string, unknown, readonly RegExp[]])[] = [
    [
      'a field of the wrong type',
      { ...good, listen: { host: 'h', port: '7101' } },
      [/^node\.json: listen\.port: .*expected number.*got "7101"$/],
    ],
    ['a number out of range', { ...good, listen: { host: '::1', port: 70_000 } }, [/listen\.port: .*65535.*got 70000$/]],
    ['a setting that is null', { ...good, kelpie: { leaseMicros: null } }, [/kelpie\.leaseMicros: expected a number/]],
    ['a field that is missing', { ...good, node: undefined }, [/^node\.json: node: .*expected string/]],
    ['a field that does not exist', { ...good, lisen: {} }, [/Unrecognized key: "lisen"/]],
    ['a field deep inside that does not exist', { ...good, database: { ...good.database, path: 'x' } }, [/database: .*"path"/]],
    ['a kind that does not exist', { ...good, database: { kind: 'sqlite' } }, [/database\.kind: .*got "sqlite"$/]],
    ['this node among its peers', { ...good, peers: { n1: good.listen } }, [/^node\.json: peers: expected only other nodes/]],
    ['an invalid node name', { ...good, node: '' }, [/^node\.json: node: expected a node name.*got ""$/]],
    [
      'a service without a URL',
      { ...good, services: { model: { baseUrl: 'ftp://user:private@x' } } },
      [/services\.model\.baseUrl: expected an http: or https: URL$/],
    ],
    [
      'sandboxes whose network reaches open ports',
      {
        ...good,
        http: { port: 80 },
        sandboxes: { isolation: 'bubblewrap', image: { name: 'a', version: '1.0.0' }, programs: {}, network: true },
      },
      [/sandboxes: with network.*set secretFile/, /sandboxes: with network.*set http.tokenFile/],
    ],
    ['a level of logs that does not exist', { ...good, log: { level: 'loud' } }, [/log\.level: .*"info".*got "loud"$/]],
    ['several at once', { ...good, node: 7, stopMicrosMax: 0 }, [/^node\.json: node: /, /^node\.json: stopMicrosMax: /]],
    ['a value that is not an object', [], [/^node\.json: .*expected object/]],
  ];
  for (const [title, value, expected] of wrong) {
    test(`refuses ${title}, with file, field, expected and actual value`, () => {
      const lines = problems(value);
      expect(lines.length).toBe(expected.length);
      for (const [i, line] of lines.entries()) expect(line).toMatch(expected[i] ?? /never/);
    });
  }

  test('values of headers are never part of a message', () => {
    const message = problems({ ...good, services: { model: { baseUrl: 'x', headers: { authorization: 'secret' } } } }).join('\n');
    expect(message).not.toContain('secret');
  });

  test('an unreadable or malformed file is an error with its name', async () => {
    const missing = join(folder, 'missing.json');
    await expect(readNodeConfig(missing)).rejects.toMatchObject({
      name: 'ConfigError',
      message: expect.stringContaining(`${missing}: cannot be read`),
    });
    const broken = join(folder, 'broken.json');
    await writeFile(broken, '{ "node": ');
    await expect(readNodeConfig(broken)).rejects.toMatchObject({
      name: 'ConfigError',
      message: expect.stringContaining(`${broken}: expected JSON`),
    });
  });
});
