/** Shortens what a service has sent, so that its reader can tell. */
import { fromUtf8, utf8 } from '../values/json.js';

const MARK = ' [truncated: the rest is too long to show]';

const continuesCharacter = (byte = 0): boolean => (byte & 0xc0) === 0x80;

/** At most `bytesMax` bytes of UTF-8, including the mark. */
export function cutTo(text: string, bytesMax: number): string {
  const bytes = utf8(text);
  if (bytes.length <= bytesMax) return text;
  let end = bytesMax - MARK.length;
  while (continuesCharacter(bytes[end])) end--;
  return fromUtf8(bytes.subarray(0, end)) + MARK;
}
