/** Tells `sim.assert(() => done)` from `sim.assert(release)`. Both pass a function without a name, so only the source of the call shows which it is. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { loading } from '../sim/guard/gate.js';

/** Reaches from here to the caller of `sim`. */
const FRAMES_MAX = 12;
const POSITION = /(?:\(|at )((?:file:|[a-z]:)?[\\/].*):(\d+):(\d+)\)?$/i;
const COMMENTS = /\/\/.*|\/\*[\s\S]*?\*\//g;
const CHECK_WITH_FUNCTION =
  /^[\w$.?]*\b(?:assert|sometimes)\s*\(\s*(?:(['"`]).*?\1\s*,\s*)?\(*(?:async\b|function\b|(?:\([^()]*\)|[\w$]+)(?:\s*:[^=,]+)?\s*=>)/;
const LINES_READ = 10;

/** By the line of the stack. The code of a thread bounds it. */
const verdicts = new Map<string, boolean>();

function sourceFrom(frame: string): string {
  const [, file, line, column] = POSITION.exec(frame) ?? [];
  if (file === undefined) return '';
  try {
    const lines = readFileSync(file.startsWith('file:') ? fileURLToPath(file) : file, 'utf8').split('\n');
    const first = Number(line) - 1;
    return lines
      .slice(first, first + LINES_READ)
      .join('\n')
      .slice(Number(column) - 1);
  } catch {
    // A source map may name a file that was not shipped.
    return '';
  }
}

function passesFunction(frame: string): boolean {
  const verdict = verdicts.get(frame) ?? CHECK_WITH_FUNCTION.test(sourceFrom(frame).replace(COMMENTS, ''));
  verdicts.set(frame, verdict);
  return verdict;
}

/** It reads the stack as a string, because test runners and source maps translate only that to the files on the disk. */
export function isFunctionInCheck(): boolean {
  return loading(() => {
    const limit = Error.stackTraceLimit;
    const seen: { stack?: unknown } = {};
    Error.stackTraceLimit = FRAMES_MAX;
    Error.captureStackTrace(seen, isFunctionInCheck);
    Error.stackTraceLimit = limit;
    return String(seen.stack).split('\n').some(passesFunction);
  });
}
