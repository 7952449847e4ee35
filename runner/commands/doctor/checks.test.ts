import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { doctorText } from '../doctor.js';
import { examine, type Finding, type Host, thisHost } from './checks.js';

const nothing: Host = {
  nodeVersion: '18.20.0',
  environment: { XDG_CACHE_HOME: '/nowhere' },
  load: () => Promise.reject(new Error('not installed')),
  resolve: (name) => expect.fail(`${name} is not installed`),
  run: (program) => Promise.reject(new Error(`spawn ${program} ENOENT`)),
};
const PRINTED: Readonly<Record<string, string>> = {
  java: 'openjdk version "21.0.4" 2024-07-16\nOpenJDK Runtime Environment\n',
  git: 'git version 2.47.3\n',
  'redis-server': 'Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0 bits=64\n',
  'google-chrome': 'Google Chrome 126.0.6478.126 unknown\n',
  [process.execPath]: '',
};
const everything: Host = {
  nodeVersion: '26.1.0',
  environment: { FDB_CLUSTER_FILE: import.meta.filename },
  load: async (name) => (name === 'foundationdb' ? { setAPIVersion() {}, open() {} } : {}),
  resolve: (name) => `/packages/${name}`,
  run: (program) => (PRINTED[program] === undefined ? Promise.reject(new Error('ENOENT')) : Promise.resolve(PRINTED[program])),
};

const by = (findings: readonly Finding[], id: string): Finding | undefined => findings.find((one) => one.id === id);

describe('doctor', () => {
  test.each([
    ['24.24.0', false],
    ['26.0.0', true],
    ['27.1.0', true],
  ])('accepts Node.js %s: %s', async (nodeVersion, found) => {
    expect(by(await examine({ ...nothing, nodeVersion }), 'node')?.found).toBe(found);
  });

  test('shows for each missing program what is wrong and how to install it', async () => {
    const findings = await examine(nothing);
    for (const id of ['node', 'lmdb', 'java', 'tlc', 'foundationdb', 'git', 'redis', 'chromium']) {
      expect(by(findings, id)).toMatchObject({ found: false, version: '', remedy: expect.stringMatching(/./) as string });
      expect(by(findings, id)?.problem).not.toBe('');
    }
    expect(by(findings, 'node')?.problem).toBe('this is Node.js 18.20.0, and kelpie-dst needs 26 or later');
    const text = doctorText(findings, false);
    expect(text).toMatch(/^java +missing +for the model checker TLC\n +spawn java ENOENT\n +to install it: apt install/m);
    expect(text).toMatch(/^node +MISSING/m);
    expect(text).toMatch(/Missing and needed: node\.\n$/);
  });

  test('reads the versions that programs print', { tags: 'slow' }, async () => {
    const findings = await examine(everything);
    expect(['node', 'java', 'git', 'redis', 'chromium'].map((id) => by(findings, id)?.version)).toEqual([
      '26.1.0',
      '21.0.4',
      '2.47.3',
      '7.0.15',
      '126.0.6478.126',
    ]);
    expect(by(findings, 'foundationdb')).toMatchObject({ found: true, version: `cluster file ${import.meta.filename}` });
    expect(doctorText(findings, false)).toMatch(/^git +found +2\.47\.3; for storm --from-git/m);
  });

  test('tries in another process whether the client of FoundationDB accepts the API version', { tags: 'slow' }, async () => {
    const folder = await mkdtemp(join(tmpdir(), 'kelpie-doctor-'));
    try {
      const clientOf = async (body: string): Promise<Finding | undefined> => {
        const file = join(folder, `${body.length}.cjs`);
        await writeFile(file, `exports.setAPIVersion = (version, header) => { ${body} };`);
        return by(await examine({ ...everything, run: thisHost.run, resolve: () => file }), 'foundationdb');
      };
      expect(await clientOf('if (version !== 710 || header !== 710) process.exit(1);')).toMatchObject({ found: true });
      expect(await clientOf("console.error('FDB_API_VERSION 720 not supported'); process.exit(1);")).toMatchObject({
        found: false,
        problem: expect.stringMatching(/refuses API version 710.*older than 7\.1: FDB_API_VERSION 720 not supported$/) as string,
        remedy: expect.stringMatching(/foundationdb-clients 7\.1 or later/) as string,
      });
    } finally {
      await rm(folder, { recursive: true });
    }
  });

  test('finds the required programs on this machine', { tags: 'slow' }, async () => {
    for (const finding of await examine(thisHost)) {
      if (finding.required) expect(finding).toMatchObject({ found: true, problem: '', remedy: '' });
    }
  });
});
