/** Finds the values that may be credentials whatever their names, for files that are private as a whole. */

const LENGTH_MIN = 16;
/** A longer value is a document or an embedded file. */
const LENGTH_MAX = 10_000;
const WORD = new RegExp(String.raw`[\w+-]{${LENGTH_MIN},}`, 'g');
/** Between a digit and a letter, and from a small letter to a capital one. */
const CHANGE = /\d(?=[a-zA-Z])|[a-zA-Z](?=\d)|[a-z](?=[A-Z])/g;
/** Hex and base64 change at nearly every second character, and names in camel case at about every sixth. */
const CHARACTERS_PER_CHANGE_MAX = 5;
const URL_PARTS = /^[a-z][\w+.:-]*:\/\/(?:([^/?#]*)@)?[^/?#]*(.*)$/i;
const PATH = /^(?:\.{1,2}|~|\/[a-z]+)\//;

const isLong = ({ length }: string): boolean => length >= LENGTH_MIN && length <= LENGTH_MAX;

/** The long words of a text that look random. */
export const randomWordsIn = (text: string): readonly string[] =>
  (text.match(WORD) ?? []).filter((word) => isLong(word) && (word.match(CHANGE)?.length ?? 0) * CHARACTERS_PER_CHANGE_MAX >= word.length);

/** A long value itself. Reports need the host of a URL and the directories of a path, so those count only if they look random. */
export function longPartsOf(given: string): readonly string[] {
  const value = given.trim();
  const [url, user = '', rest = ''] = URL_PARTS.exec(value) ?? [];
  const parts = url === undefined ? (PATH.test(value) ? [] : [value]) : `${user}/${rest}`.split(/[/?&;=#:]/);
  return [...parts.filter(isLong), ...randomWordsIn(value)];
}
