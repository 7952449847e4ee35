import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { doctorText } from '../doctor.js';
import { nodeConfigWarnings } from './node-configs.js';

test('doctor warns of a node that listens beyond loopback with neither a secret nor TLS', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'kelpie-doctor-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const open = { node: 'n1', dataDirectory: 'n1', listen: { host: '0.0.0.0', port: 7101 } };
  const files = {
    open,
    local: { ...open, listen: { host: '::1', port: 7101 } },
    file: { ...open, secretFile: 'secret' },
    variable: { ...open, secretFromEnvironment: 'SECRET' },
    tls: { ...open, tls: {} },
    waived: { ...open, allowsUnauthenticated: true },
    other: { listen: open.listen },
    empty: null,
  };
  for (const [name, value] of Object.entries(files)) await writeFile(join(directory, `${name}.json`), JSON.stringify(value));
  await writeFile(join(directory, 'broken.json'), '{');
  const warnings = await nodeConfigWarnings(directory);
  expect(warnings).toEqual([
    expect.stringMatching(/^open\.json: the node would listen at 0\.0\.0\.0 without authentication.*set secretFile/),
  ]);
  const finding = { id: 'node', found: true, version: '24', required: true, purpose: 'everything', remedy: '', problem: '' };
  expect(doctorText([finding], false, warnings)).toMatch(/^Warning: open\.json: /m);
});
