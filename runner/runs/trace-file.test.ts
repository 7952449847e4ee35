import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeEvent, type TraceEvent } from '../../src/core/trace.js';
import { TraceFile } from './trace-file.js';
import { UsageError } from '../../src/core/usage-error.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-trace-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const events = (count: number): TraceEvent[] =>
  Array.from({ length: count }, (_, index) => ({
    index,
    at: index * 10,
    node: 'n1',
    incarnation: 1,
    cause: index - 1,
    body: { type: 'step' },
  }));

test('checking whether a file can be written changes nothing', async () => {
  writeFileSync(join(folder, 'there.jsonl'), 'old');
  await TraceFile.probe(join(folder, 'there.jsonl'));
  await TraceFile.probe(join(folder, 'new.jsonl'));
  expect(readdirSync(folder)).toEqual(['there.jsonl']);
  expect(readFileSync(join(folder, 'there.jsonl'), 'utf8')).toBe('old');
});

test('every event is one canonical line, also over many pieces', async () => {
  const trace = events(25_000);
  const file = await TraceFile.probe(join(folder, 'trace.jsonl'));
  await file.write(trace, 'bank');
  expect(readFileSync(file.path, 'utf8')).toBe(
    trace
      .with(0, { ...trace[0], scenario: 'bank' })
      .map((event) => `${encodeEvent(event)}\n`)
      .join(''),
  );
  await file.write([], 'bank');
  expect(readFileSync(file.path, 'utf8')).toBe('');
  expect(readdirSync(folder)).toEqual(['trace.jsonl']);
});

test('refuses a folder with the name of the file, a missing folder, and a file that should be a folder', async () => {
  mkdirSync(join(folder, 'taken'));
  writeFileSync(join(folder, 'file'), '');
  for (const path of ['taken', 'missing/trace.jsonl', 'file/trace.jsonl']) {
    await expect(TraceFile.probe(join(folder, path))).rejects.toThrow(UsageError);
    await expect(TraceFile.probe(join(folder, path))).rejects.toThrow(`the trace cannot be written to '${join(folder, path)}'`);
  }
  expect(readdirSync(folder).sort()).toEqual(['file', 'taken']);
});

// Permissions do not restrict root.
test.skipIf(process.getuid?.() === 0)('refuses a folder without write permission', async () => {
  mkdirSync(join(folder, 'sealed'));
  chmodSync(join(folder, 'sealed'), 0o500);
  await expect(TraceFile.probe(join(folder, 'sealed', 'trace.jsonl'))).rejects.toThrow('EACCES');
});
