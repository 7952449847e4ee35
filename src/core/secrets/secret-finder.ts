/** Finds known secrets in a string, even when they are encoded or cut. */

/** What to write for a credential that was found at this position of the text. */
export type Mask = (found: string, text: string, at: number) => string;

/** Spellings are indexed by so many characters. It is also the shortest beginning that is masked before an ellipsis. */
const HEAD_LENGTH = 5;
/** A beginning without an ellipsis is masked from this length, unless it consists of ordinary words. */
const CUT_LENGTH_MIN = 9;
const PART_LENGTH_MIN = 16;
/** A shorter secret, or one of letters or digits alone, may be a part of other words and numbers. So it is masked only where it stands alone. */
const WORD_LIKE = /^(?:.{1,7}|[A-Za-z][a-z]{0,10}|\d{1,11})$/s;
const FILTER_SIZE = 1 << 16;
/** An escape such as `\n` or `%3A` ends the word before, and a decimal point does not. */
const WORD_START = String.raw`(?:(?<![a-zA-Z\d]|\d\.)|(?<=\\[nrt0]|\\u[\da-f]{4}|\\x[\da-f]{2}|%[\dA-F]{2}))`;
const WORD_END = String.raw`(?![a-zA-Z\d]|(?<=\d)\.\d)`;
/** It may be cut. An encrypted one has five parts, of which the second may be empty. */
const JWT = /eyJ[\w-]+(?:\.{1,2}[\w-]+){1,4}/y;

const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
const isGenerated = (text: string): boolean => /.[A-Z]|\d/.test(text);

/** Within longer data, a secret can begin at three offsets. Each leaves out the characters that depend on its neighbors. */
function inBase64(bytes: readonly number[]): readonly string[] {
  const binary = bytes.map((byte) => String.fromCharCode(byte)).join('');
  const inner = [0, 1, 2].map((offset) => {
    const padded = '\0'.repeat(offset) + binary;
    return btoa(padded).slice(Math.ceil((offset * 4) / 3), Math.floor((padded.length * 4) / 3));
  });
  return [btoa(binary), ...inner].flatMap((text) => [text, text.replaceAll('+', '-').replaceAll('/', '_')]);
}

/** Each part of a URL escapes other characters. */
function inUrls(secret: string): readonly string[] {
  // `encodeURIComponent` throws for half a surrogate pair.
  const whole = secret.replace(/\p{Cs}/gu, '');
  const { password, search } = Object.assign(new URL('https://user@host'), { password: whole, search: `=${whole}` });
  const inForm = new URLSearchParams({ '': whole }).toString().slice(1);
  const all = [encodeURIComponent(whole), encodeURI(whole), inForm, password, search.slice('?='.length)];
  return all.flatMap((text) => [text, text.replace(/%[\dA-F]{2}/g, (escape) => escape.toLowerCase())]);
}

/** As standard SQL, the drivers of MySQL, `util.inspect` and a shell write it. */
function inQuotes(secret: string): readonly string[] {
  const withBackslashes = (special: RegExp): string => secret.replace(special, '\\$&').replaceAll('\n', '\\n');
  return [
    secret.replaceAll("'", "''"),
    withBackslashes(/['"\\]/g),
    withBackslashes(/['\\]/g),
    withBackslashes(/\\/g),
    secret.replaceAll("'", "'\\''"),
  ];
}

/** As in the error page of a web framework. */
function inHtml(secret: string): readonly string[] {
  const escaped = secret.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
  return ['&#39;', '&#x27;'].map((apostrophe) => escaped.replaceAll("'", apostrophe));
}

function spellingsOf(secret: string): readonly string[] {
  const bytes = [...new TextEncoder().encode(secret)];
  const inHex = bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
  // Reports split values into lines, and keys and paths at their separators.
  const parts = [...secret.split(/\s|\\n/), ...secret.split(/[^\w-]/)].filter((one) => one.length >= PART_LENGTH_MIN && isGenerated(one));
  const quoted = [secret, ...inQuotes(secret)].flatMap((text) => [text, inJson(text)]);
  const encoded = [...inUrls(secret), ...inHtml(secret), inHex, inHex.toUpperCase(), ...inBase64(bytes)];
  return [...new Set([...quoted, inJson(inJson(secret)), ...encoded, ...parts])];
}

const slotAt = (text: string, at: number): number =>
  ((text.charCodeAt(at) << 10) ^ (text.charCodeAt(at + 1) << 5) ^ text.charCodeAt(at + 2)) % FILTER_SIZE;

/** How many characters of the spelling are to be masked at this position. */
function matchedLength(spelling: string, text: string, at: number): number {
  let length = HEAD_LENGTH;
  while (length < spelling.length && spelling[length] === text[at + length]) length++;
  const following = text.slice(at + length, at + length + 3);
  if (length === spelling.length || /^(?:\.\.|…)/.test(following)) return length;
  const isCut = length >= CUT_LENGTH_MIN && !/^\w/.test(following) && isGenerated(spelling.slice(0, length));
  return isCut ? length : 0;
}

/** JWTs of one issuer begin alike, so the beginning of a known one also matches the others. Their rest must not stay readable. */
function withRestOfJwt(length: number, text: string, at: number): number {
  if (text.slice(at, at + length).split('.').length > 2) return length;
  JWT.lastIndex = at;
  return Math.max(length, JWT.exec(text)?.[0].length ?? 0);
}

export class SecretFinder {
  readonly #byHead = new Map<string, Set<string>>();
  /** Rules out most positions without making a substring. */
  readonly #filter = new Uint8Array(FILTER_SIZE);

  readonly #words = new Set<string>();
  #anyWord: RegExp | undefined;

  add(secret: string): void {
    if (WORD_LIKE.test(secret)) return this.#addWord(secret);
    for (const spelling of spellingsOf(secret)) {
      const head = spelling.slice(0, HEAD_LENGTH);
      this.#byHead.set(head, (this.#byHead.get(head) ?? new Set<string>()).add(spelling));
      this.#filter[slotAt(head, 0)] = 1;
    }
  }

  #addWord(secret: string): void {
    const bytes = [...new TextEncoder().encode(secret)];
    const quoted = [secret, ...inQuotes(secret)].flatMap((text) => [text, inJson(text)]);
    for (const spelling of [...quoted, ...inUrls(secret), ...inHtml(secret), ...inBase64(bytes).slice(0, 2)]) this.#words.add(spelling);
    const longestFirst = [...this.#words].sort((a, b) => b.length - a.length).map((word) => word.replace(/[^\w\s]/g, '\\$&'));
    this.#anyWord = new RegExp(String.raw`${WORD_START}(?:${longestFirst.join('|')})${WORD_END}`, 'g');
  }

  replace(text: string, mask: Mask): string {
    const rest = this.#replaceLong(text, mask);
    return this.#anyWord === undefined ? rest : rest.replace(this.#anyWord, (found, at: number) => mask(found, rest, at));
  }

  #replaceLong(text: string, mask: Mask): string {
    if (this.#byHead.size === 0) return text;
    let result = '';
    let copied = 0;
    for (let at = 0; at + HEAD_LENGTH <= text.length; at++) {
      const matched = this.#filter[slotAt(text, at)] === 1 ? this.#longestAt(text, at) : 0;
      if (matched === 0) continue;
      const length = withRestOfJwt(matched, text, at);
      result += text.slice(copied, at) + mask(text.slice(at, at + length), text, at);
      copied = at + length;
      at = copied - 1;
    }
    return result + text.slice(copied);
  }

  #longestAt(text: string, at: number): number {
    const spellings = [...(this.#byHead.get(text.slice(at, at + HEAD_LENGTH)) ?? [])];
    return spellings.reduce((longest, spelling) => Math.max(longest, matchedLength(spelling, text, at)), 0);
  }
}
