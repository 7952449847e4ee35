import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { digestOf, ownCode } from './code.js';

const FILES = [
  { name: 'faults/a.js', text: 'one\ntwo\n' },
  { name: 'src/b.js', text: 'three\n' },
];

test('the digest does not depend on the order and line endings of the files, but on their names and content', () => {
  const same = digestOf(FILES);
  expect(same).toMatch(/^[0-9a-f]{16}$/);
  expect(digestOf([...FILES].reverse())).toBe(same);
  expect(digestOf(FILES.map(({ name, text }) => ({ name, text: text.replaceAll('\n', '\r\n') })))).toBe(same);
  const others = [
    FILES.slice(1),
    FILES.map(({ name, text }) => ({ name, text: `${text} ` })),
    FILES.map(({ name, text }) => ({ name: `${name}x`, text })),
    [
      { name: 'faults/a.js', text: 'one\n' },
      { name: 'src/b.js', text: 'two\nthree\n' },
    ],
  ].map(digestOf);
  expect(new Set([same, ...others]).size).toBe(5);
});

test("the digest follows the sources of the user's project, and not its place, packages or reports", async () => {
  const digestWith = async (files: Record<string, string>) => {
    const project = mkdtempSync(join(tmpdir(), 'kelpie-dst-code-'));
    for (const [name, text] of Object.entries({ 'package.json': '{}', 'src/server.ts': 'one', ...files })) {
      mkdirSync(dirname(join(project, name)), { recursive: true });
      writeFileSync(join(project, name), text);
    }
    return (await ownCode(project).finally(() => rmSync(project, { recursive: true }))).digest;
  };
  const plain = await digestWith({});
  expect(await digestWith({ 'found/report.json': '{}', 'node_modules/a/index.js': '', 'dist/server.js': '' })).toBe(plain);
  for (const name of ['src/server.ts', 'migrations/1.sql', 'package-lock.json', 'tsconfig.json', 'schema.prisma'])
    expect(await digestWith({ [name]: 'two' })).not.toBe(plain);
});

test('the digest of this code is reproducible', async () => {
  const code = await ownCode();
  expect(code.digest).toMatch(/^[0-9a-f]{16}$/);
  expect(await ownCode()).toEqual(code);
});
