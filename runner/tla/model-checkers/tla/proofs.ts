/** Finds the end of a proof, which a model checker does not read. */
import { INFIX } from './operators.js';
import { PROOF_STEP, type Token } from './tokens.js';

const UNIT =
  /^(?:-{4,}|={4,}|CONSTANTS?|VARIABLES?|ASSUME|ASSUMPTION|AXIOM|THEOREM|LEMMA|PROPOSITION|COROLLARY|RECURSIVE|LOCAL|INSTANCE|USE|HIDE)$/;

/** The position behind the proof that begins at `from`, which is `from` itself if none does. */
export function afterProof(tokens: readonly Token[], from: number): number {
  const at = tokens[from]?.text === 'PROOF' ? from + 1 : from;
  const text = tokens[at]?.text ?? '';
  if (text === 'OBVIOUS' || text === 'OMITTED') return at + 1;
  if (text === 'BY') return afterFacts(tokens, at + 1);
  const level = levelOf(tokens[at]);
  if (level === undefined) return at;
  const last = tokens.findIndex((token, nth) => nth > at && token.text === 'QED' && [level, '*'].includes(levelOf(tokens[nth - 1]) ?? ''));
  return last < 0 ? tokens.length : afterProof(tokens, last + 1);
}

const levelOf = (token: Token | undefined): string | undefined => PROOF_STEP.exec(token?.text ?? '')?.[1];

/** The position behind the facts of `BY`, `USE` or `HIDE`: that of the module's next unit. */
export function afterFacts(tokens: readonly Token[], from: number): number {
  let at = from;
  while (at < tokens.length && !UNIT.test(tokens[at]?.text ?? '') && !beginsDefinition(tokens, at)) at++;
  return at;
}

function beginsDefinition(tokens: readonly Token[], at: number): boolean {
  const textAt = (position: number): string => tokens[position]?.text ?? '';
  if (tokens[at]?.kind !== 'name') return false;
  if (INFIX.has(textAt(at + 1))) return textAt(at + 3) === '==';
  let end = at + 1;
  for (let depth = 0; end < tokens.length && (depth > 0 || (end === at + 1 && /^[([]$/.test(textAt(end)))); end++) {
    if (/^[([]$/.test(textAt(end))) depth++;
    if (/^[)\]]$/.test(textAt(end))) depth--;
  }
  return textAt(end) === '==';
}
