/** The shards of versions before 0.7.0 have only the text of each step. `readShard` adds the fields. */
import type { RaceStep } from './races-report.js';

const FILE = /^(reads|writes to|truncates|renames|removes|syncs) (.*)$/;
/** The arrow is an operator of SQL too. */
const STATEMENT = /^(.*?) -> (([A-Z]+(?: \d+)+|\d+ rows?\b|error ).*)$/;

export function withFields(step: RaceStep): RaceStep {
  if (step.kind !== undefined) return step;
  const { text } = step;
  const named = { ...step, name: step.request.replace(/ #\d+$/, '') };
  const [, verb, path] = FILE.exec(text) ?? [];
  if (path !== undefined) return { ...named, kind: 'file', operation: verb === 'reads' ? 'read' : 'write', subject: path };
  const [, peer, call] = /^calls (\S+): (.*)/.exec(text) ?? [];
  if (call !== undefined) return { ...named, kind: 'call', peer, subject: call };
  const [, subject = text, result, summary] = STATEMENT.exec(text) ?? [];
  return { ...named, kind: 'statement', subject, result, ...(summary === 'error ' ? { isError: true } : { summary }) };
}
