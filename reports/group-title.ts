/** The title of a group of failures, from the message that a storm has stored. */
import { plainFinding } from './keyed-operations.js';

/** A stored message has at most so many characters of what was seen, and as many of what was expected. */
export const MESSAGE_LENGTH_MAX = 160;
const EXPECTED = '; expected: ';
/** The line that threw follows what was seen. */
const PLACE = /^(?: at \S+:\d+)?$/;
/** A list ends after its last whole item, and other text after its last whole word. */
const CUT_END = /, (?:(?!, ).){0,40}$| \S{0,40}$/;

function withWholeWords(part: string): string {
  const rest = part.slice(MESSAGE_LENGTH_MAX);
  const isCut = part.length >= MESSAGE_LENGTH_MAX && PLACE.test(rest);
  return isCut ? `${part.slice(0, MESSAGE_LENGTH_MAX).replace(CUT_END, '')} ...${rest}` : part;
}

export function groupTitle(message: string): string {
  const [check] = message.split(': ');
  return plainFinding(check, message.split(EXPECTED).map(withWholeWords).join(EXPECTED));
}
