/** Nesting in a list of TLA+ tokens. */
import type { Token } from '../model-checkers/tla/tokens.js';

const OPENING: ReadonlySet<string> = new Set(['(', '[', '{', '<<', 'LET', 'IF']);
const CLOSING: ReadonlySet<string> = new Set([')', ']', '}', '>>', 'IN', 'ELSE']);

/** The position of the token that closes the one at `at`, which is `at` itself if that opens nothing. `IN` closes `LET`, and `ELSE` closes `IF`. */
export function closing(tokens: readonly Token[], at: number): number {
  let depth = 0;
  for (let end = at; end < tokens.length; end++) {
    const text = tokens[end]?.text ?? '';
    if (OPENING.has(text)) depth++;
    if (CLOSING.has(text)) depth--;
    if (depth <= 0) return end;
  }
  return tokens.length;
}

/** The positions of the tokens that are not nested. */
export function outermost(tokens: readonly Token[]): readonly number[] {
  const positions: number[] = [];
  for (let at = 0; at < tokens.length; at = closing(tokens, at) + 1) positions.push(at);
  return positions;
}

/** The parts between the tokens at these positions. */
export const between = (tokens: readonly Token[], positions: readonly number[]): readonly (readonly Token[])[] =>
  [-1, ...positions].map((before, nth) => tokens.slice(before + 1, positions[nth]));

/** The parts between the separators that are not nested. */
export const splitAt = (tokens: readonly Token[], separator: string): readonly (readonly Token[])[] =>
  between(
    tokens,
    outermost(tokens).filter((at) => tokens[at]?.text === separator),
  );
