/** Parts of the messages of violations. */

const NAMES_SHOWN_MAX = 5;

/** "1 call", "2 calls". Not for `seen`: equal failures would get different signatures there. */
export const counted = (count: number, singular: string, plural = `${singular}s`): string => `${count} ${count === 1 ? singular : plural}`;

/** The first few names, or "none". */
export const listed = (names: readonly string[]): string => names.slice(0, NAMES_SHOWN_MAX).join(', ') || 'none';
