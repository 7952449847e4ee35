/**
 * The file of a recorded trace: one canonical JSON line for each event, written completely or not at all. The first event also names the
 * scenario: a line of its own would break programs that read every line as an event.
 */
import { referring } from '../../reports/credentials.js';
import { referenceTo } from '../../src/core/secrets/references.js';
import { canonical, encodeEvent, type TraceEvent } from '../../src/core/trace.js';
import { mapStrings } from '../../src/core/values.js';
import { probeWritable, writeResult } from '../files/write-whole.js';

const WHAT = 'trace';

export class TraceFile {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** Checks before the run whether the file can be written after it. Throws UsageError if not. */
  static async probe(path: string): Promise<TraceFile> {
    await probeWritable(path, WHAT);
    return new TraceFile(path);
  }

  /** Throws UsageError when the disk is full. */
  write(trace: readonly TraceEvent[], scenario: string): Promise<void> {
    const named = trace.map((event, at) => (at === 0 ? { ...event, scenario } : event));
    return writeResult(this.path, WHAT, pieces(named));
  }
}

/** Narrower than in reports, so that the tokens of locks and the ids of sessions stay readable. */
const CREDENTIAL_FIELD = /(?:authorization|cookie|password|secret|api[_-]?key|(?:access|refresh)[_-]?token)$/i;

/** `spec trace` reads the file back. */
function storedLine(line: string): string {
  if (referring(line) === line) return line;
  const event: unknown = JSON.parse(line, (name, value: unknown) =>
    typeof value === 'string' && CREDENTIAL_FIELD.test(name) ? referenceTo(value) : value,
  );
  return canonical(mapStrings(event, referring));
}

/** One string may not be longer than 512 MB. */
function* pieces(trace: readonly TraceEvent[]): Iterable<string> {
  for (let at = 0; at < trace.length; at += LINES_PER_PIECE) {
    yield trace
      .slice(at, at + LINES_PER_PIECE)
      .map((event) => `${storedLine(encodeEvent(event))}\n`)
      .join('');
  }
}

const LINES_PER_PIECE = 10_000;
