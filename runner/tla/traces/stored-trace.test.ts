import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { TraceEvent } from '../../../src/core/trace.js';
import { TraceFile } from '../../runs/trace-file.js';
import { readStoredTrace } from './stored-trace.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-stored-trace-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const event = (index: number): TraceEvent => ({
  index,
  at: 10 * index,
  node: 'n1',
  incarnation: 1,
  cause: index - 1,
  body: { type: 'wal.append' },
});

async function read(path: string): Promise<readonly TraceEvent[]> {
  const events: TraceEvent[] = [];
  await readStoredTrace(path, (one) => events.push(one));
  return events;
}

test('reads the trace that a run has written', async () => {
  const path = join(folder, 'whole.jsonl');
  const events = [0, 1, 2].map(event);
  await (await TraceFile.probe(path)).write(events, 'bank');
  expect(await read(path)).toEqual(events);
});

test.each([
  ['empty', '', /is empty, and a trace has at least one event; write one with 'kelpie-dst run --trace FILE', or use a case file/],
  ['not JSON', `${JSON.stringify(event(0))}\nnothing\n`, /is not a trace: line 2 is not JSON/],
  ['another document', '{"format":"kelpie-dst-case"}\n', /is not a trace: line 1 is not an event: index: /],
  ['cut', `${JSON.stringify(event(0)).slice(0, -4)}\n`, /line 1 is not JSON/],
  ['out of order', [event(1), event(0)].map((one) => JSON.stringify(one)).join('\n'), /line 2 has event 0 after event 1/],
])('a file that is %s is rejected', async (name, text, message) => {
  const path = join(folder, `${name}.jsonl`);
  writeFileSync(path, text);
  await expect(read(path)).rejects.toThrow(message);
});

test('a missing file is reported with its name and a remedy', async () => {
  await expect(read(join(folder, 'none'))).rejects.toThrow(
    /^the trace '.*none' cannot be read: ENOENT.*; write one with 'kelpie-dst run --trace FILE', or use a case file of 'kelpie-dst storm --out DIR'$/,
  );
});
