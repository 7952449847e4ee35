/** The form of a message: its words without names of hosts, values and counts. Stored ids depend on it, so a change must keep the former one. */
const LINE_LENGTH_MAX = 1_000;

/** As the name of a host is one. */
export const WORD = /[\p{L}\d_]+(?:[.-][\p{L}\d_]+)*/gu;

/** How a message divides into words. */
export interface Spelling {
  readonly word: RegExp;
  /** A word of one such letter is a name, and not part of the form. */
  readonly letter: RegExp;
}

/** Marks belong to their letters. In a script without case, one letter may be a word, and no space may part a word from a number. */
export const ANY_SCRIPT: Spelling = {
  word: /\p{Lo}[\p{Lo}\p{Lm}\p{M}]*|(?:[\p{LC}\p{Lm}\d_]\p{M}*)+(?:[.-](?:[\p{LC}\p{Lm}\d_]\p{M}*)+)*/gu,
  letter: /^[\p{LC}\p{Lm}]$/u,
};

/** The name of a property in an error of V8 is part of the code, and no value. */
const QUOTED = /"(?:[^"\\]|\\.)*(?:"|$)|(?<![\p{L}\d]|\((?:reading|setting) )'[^']*'(?![\p{L}\d])/gu;
/** A message may cut a value short. */
const INNERMOST_VALUE = /[[{][^[\]{}]*(?:[\]}]|$)/g;
/** As in "missing keys: count, owner". */
const LABELLED_LIST = /(?<=s): \S+(?:, \S+)*$/;
/** Values, and the words that come and go with the length of a list. */
const NOT_FORM = /^(?:null|nil|undefined|nothing|true|false|NaN|and|or|to|only|more|other)$/u;
const SINGULARS: Readonly<Record<string, string>> = { were: 'was', are: 'is', have: 'has', do: 'does' };

/** @param gist finds the part of a named check's first clause that stands for all of it. */
export function messageForm(
  check: string,
  message: string,
  hosts: readonly string[],
  spelling: Spelling,
  gist?: RegExp,
): readonly string[] {
  const [line = ''] = message.slice(0, LINE_LENGTH_MAX).split('\n');
  // These have no name, so only their whole messages tell them apart.
  if (check === 'assert' || check === 'crash') return wordsOf(withoutValues(line), hosts, spelling);
  const [firstClause = ''] = withoutValues(line).split(/[;.] /);
  return wordsOf(gist?.exec(firstClause)?.[0] ?? firstClause.replace(LABELLED_LIST, ''), hosts, spelling);
}

function withoutValues(line: string): string {
  let text = line.replace(QUOTED, ' ');
  for (let before = ''; before !== text; text = text.replace(INNERMOST_VALUE, ' ')) before = text;
  return text;
}

function wordsOf(text: string, hosts: readonly string[], spelling: Spelling): readonly string[] {
  const words = text.match(spelling.word) ?? [];
  return words
    .filter((word) => !/\d/.test(word) && !hosts.includes(word) && !spelling.letter.test(word) && !NOT_FORM.test(word))
    .map((word) => (Object.hasOwn(SINGULARS, word) ? `${SINGULARS[word]}` : word).replace(/ies$/, 'y').replace(/e?s$|e$/, ''));
}
