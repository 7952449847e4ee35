/** Reads a trace that `run --trace FILE` wrote, one event at a time. */
import { z } from 'zod';
import type { TraceEvent } from '../../../src/core/trace.js';
import { parseJson, readLines } from '../../../src/text/text-file.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { upgradedEvent } from '../../stored/trace.js';

const EVENT = z.object({
  index: z.int().min(0),
  at: z.int().min(0),
  node: z.string(),
  incarnation: z.int().min(0),
  cause: z.int().min(-1),
  body: z.looseObject({ type: z.string() }),
  details: z.record(z.string(), z.json()).optional(),
  text: z.string().optional(),
});

const NAMED = z.object({ scenario: z.string().optional() });

const HOW = "write one with 'kelpie-dst run --trace FILE', or use a case file of 'kelpie-dst storm --out DIR'";

/** Calls `take` with each event in order. Rejects with UsageError, which names the line, when the file is missing or not a trace. */
export async function readStoredTrace(path: string, take: (event: TraceEvent) => void): Promise<void> {
  let line = 0;
  let last = -1;
  try {
    for await (const text of readLines(path)) {
      line++;
      if (text.trim() === '') continue;
      const event = parseLine(text);
      if (typeof event === 'string') throw new UsageError(`'${path}' is not a trace: line ${line} ${event}; ${HOW}`);
      if (event.index <= last) {
        throw new UsageError(`'${path}' is not a trace: line ${line} has event ${event.index} after event ${last}; ${HOW}`);
      }
      last = event.index;
      take(event);
    }
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`the trace '${path}' cannot be read: ${(error as Error).message}; ${HOW}`);
  }
  if (last < 0) throw new UsageError(`'${path}' is empty, and a trace has at least one event; ${HOW}`);
}

/** Undefined for a trace that does not name it, and for a file that is no trace. */
export async function scenarioOfTrace(path: string): Promise<string | undefined> {
  try {
    for await (const text of readLines(path)) if (text.trim() !== '') return NAMED.parse(parseJson(text)).scenario;
  } catch {
    // `readStoredTrace` reports what is wrong.
  }
  return undefined;
}

/** The event, or the error in its line. */
function parseLine(text: string): TraceEvent | string {
  let data: unknown;
  try {
    data = parseJson(text);
  } catch {
    return 'is not JSON';
  }
  const parsed = EVENT.safeParse(upgradedEvent(data));
  if (parsed.success) return parsed.data as TraceEvent;
  const [issue] = parsed.error.issues;
  return `is not an event: ${issue?.path.join('.') || 'the line'}: ${issue?.message ?? 'unknown error'}`;
}
