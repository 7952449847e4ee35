/** The shards of `races`. */
import { type Fields, fieldsOf, ofEach, ofObject, upgrading, without } from './fields.js';

const FILE = /^(reads|writes to|truncates|renames|removes|syncs) (.*)$/;
/** The arrow is an operator of SQL too. */
const STATEMENT = /^(.*?) -> (([A-Z]+(?: \d+)+|\d+ rows?\b|error ).*)$/;

/** Up to 0.6.0, a step had only its request and its text. */
export function upgradedStep(step: Fields): Fields {
  if (step['kind'] !== undefined) return step;
  const text = String(step['text']);
  const named = { ...step, name: String(step['request']).replace(/ #\d+$/, '') };
  const [, verb, path] = FILE.exec(text) ?? [];
  if (path !== undefined) return { ...named, kind: 'file', operation: verb === 'reads' ? 'read' : 'write', subject: path };
  const [, peer, call] = /^calls (\S+): (.*)/.exec(text) ?? [];
  if (call !== undefined) return { ...named, kind: 'call', peer, subject: call };
  const [, subject = text, result, summary] = STATEMENT.exec(text) ?? [];
  return { ...named, kind: 'statement', subject, result, ...(summary === 'error ' ? { isError: true } : { summary }) };
}

const upgradedFinding = (finding: Fields): Fields => upgrading(without(finding, 'passesByName'), { steps: ofEach(upgradedStep) });

/** Up to 0.10.0, it had the ids of earlier releases. */
function upgradedSaved({ renamed, ...saved }: Fields): Fields {
  const current = upgrading(without(saved, 'formerId', 'asError'), { finding: ofObject(upgradedFinding) });
  return renamed === undefined ? current : { ...current, reservedId: fieldsOf(renamed)['id'] };
}

const upgradedCause = ({ formerKind, ...cause }: Fields): Fields => ({ group: formerKind, ...cause });

const upgradedSighting = (sighting: Fields): Fields =>
  upgrading(sighting, { cause: ofObject(upgradedCause), confirmed: ofObject(upgradedSaved) });

export const upgradedShard = ofObject((shard) => upgrading(shard, { sightings: ofEach(upgradedSighting) }));
