/** Finds the line that a reader would look for: the one that states a statement, and not that of a helper such as `db.query`, which passes it on. */
import { readFileSync } from 'node:fs';
import { unguarded } from '../../../src/sim/guard/gate.js';

/** A statement or a command, with the user's lines on its stack. */
export interface Stated {
  readonly text: string;
  /** As `file:line`, innermost first. */
  readonly lines: readonly string[];
}

/** The text of a statement may begin on a line below that of its call. */
const CALL_LINES = 3;
/** Three words, since a template may put anything after them. */
const OPENING_OF_SQL = /^(?:select|insert|update|delete|with) [^\s$?']+ [^\s$?']+/;

const plain = (text: string): string => text.trim().replace(/\s+/g, ' ').toLowerCase();

function linesOfFile(file: string): readonly string[] {
  try {
    return unguarded(() => readFileSync(file, 'utf8')).split('\n');
  } catch {
    // A source map may name a file that is not here.
    return [];
  }
}

/** A line is a helper if it sends different statements for different callers. */
function helpersIn(all: readonly Stated[]): ReadonlySet<string> {
  const sent = new Map<string, Map<string, string>>();
  for (const { text, lines } of all) {
    const subject = text.split(' ', 2).join();
    for (const [at, line] of lines.slice(0, -1).entries()) {
      sent.set(line, (sent.get(line) ?? new Map<string, string>()).set(lines[at + 1] ?? '', subject));
    }
  }
  return new Set([...sent].filter(([, byCaller]) => new Set(byCaller.values()).size > 1).map(([line]) => line));
}

/** For each statement, the innermost line that has its text. Without one, the innermost that is no helper. */
export function statingLines(all: readonly Stated[]): readonly (string | undefined)[] {
  const helpers = helpersIn(all);
  const files = new Map<string, readonly string[]>();
  const codeAt = (line: string): string => {
    const file = line.slice(0, line.lastIndexOf(':'));
    const number = Number(line.slice(file.length + 1));
    const code = files.get(file) ?? linesOfFile(file);
    files.set(file, code);
    return plain(code.slice(number - 1, number - 1 + CALL_LINES).join(' '));
  };
  return all.map(({ text, lines }) => {
    const opening = OPENING_OF_SQL.exec(plain(text))?.[0];
    const candidates = lines.filter((line) => !helpers.has(line));
    return candidates.find((line) => opening !== undefined && codeAt(line).includes(opening)) ?? candidates[0] ?? lines.at(-1);
  });
}
