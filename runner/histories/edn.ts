/**
 * Reads EDN, the data format of Jepsen's histories (https://github.com/edn-format/edn), and JSON, as far as histories use them. Files may
 * have several values, comments and trailing commas. The reader remembers the line of every entry, because an error message must name it,
 * and knows a file that ends in the middle of a value. The npm package edn-data 1.2.2 knows no lines, and accepts truncated files and files
 * with several values without an error.
 */
import type { HistoryValue } from '../../src/checkers/histories/history.js';
import { valueText } from '../../src/checkers/linearizability/value-text.js';
import { amountOf, amountText } from '../../src/checkers/weak/amounts.js';

/** EDN as JSON: keywords and symbols are strings, sets are sorted arrays, lists are arrays, and keys of maps are strings. */
export type EdnValue = HistoryValue;

export class EdnError extends Error {
  override readonly name: string = 'EdnError';
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/** The text ended before a value did. */
class EndError extends EdnError {
  override readonly name = 'EndError';
}

export interface EdnDocument {
  /** The top-level values in order. */
  readonly values: readonly EdnValue[];
  /** The line, from 1, on which each map and array begins. Has no entry for those deep inside others. */
  readonly lines: ReadonlyMap<EdnValue, number>;
  /** The line on which an operation begins that the end of the text cuts off. It is not among the values. */
  readonly cut: number | undefined;
}

/** Where to begin in a text. */
interface Start {
  readonly at: number;
  readonly line: number;
}

/** Bound on nesting, so that no file can exhaust the stack. */
const DEPTH_MAX = 200;
/** Entries of a history are at most this deep: inside an array inside a map. */
const ENTRY_DEPTH_MAX = 2;
const CLOSING: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}', '#{': '}' };
/** White space (which includes commas) and comments, then one token. */
const EDN_TOKEN =
  /(?:[\s,]|;[^\n]*)*(#\{|#_|#[A-Za-z][^\s,()[\]{}"';]*|[()[\]{}]|"(?:[^"\\]|\\[\s\S])*"|\\[^\s][^\s,()[\]{}"]*|[^\s,()[\]{}"';\\]+|[\s\S]|$)/y;
const JSON_TOKEN = /(?:[\s,]|\/\/[^\n]*)*([[\]{}:]|"(?:[^"\\]|\\[\s\S])*"|[^\s,:[\]{}"]+|[\s\S]|$)/y;
const NUMBER = /^[+-]?\d+(\.\d+)?([eE][+-]?\d+)?[NM]?$/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f', '"': '"', '\\': '\\', '/': '/' };
const CHARACTERS: Readonly<Record<string, string>> = { newline: '\n', space: ' ', tab: '\t', return: '\r' };
/** What every operation has: its type, in the field `type` of a map or after the process in a tuple. Errors have a field `type` too. */
const OPERATION = /(?:[:"]type\b[\s,:"]+|\[\s*[^\s,[\]]+[\s,]+(?::|":?))(?:invoke|ok|fail|info)\b/g;
/** A map that is not indented is not part of the value before it. */
const NEXT_ENTRY = /\n[{#][^\n]*[:"]type\b/;
/** The text up to the opening bracket of a list in the field `history`. */
const HISTORY_FIELD = /[:"]history[\s,:"]*[[(]$/;
const HISTORY_FIELD_LENGTH_MAX = 80;

const operationsIn = (text: string): number => text.match(OPERATION)?.length ?? 0;

/** Throws EdnError. */
export const parseEdn = (text: string): EdnDocument => new Reader(text, false, { at: 0, line: 1 }).document();

/** Reads JSON: one or several values, also with comments and trailing commas. Throws EdnError. */
export const parseJsonValues = (text: string, start: Start = { at: 0, line: 1 }): EdnDocument => new Reader(text, true, start).document();

class Reader {
  readonly #lines = new Map<EdnValue, number>();
  readonly #text: string;
  readonly #isJson: boolean;
  #at: number;
  #line: number;
  /** The bracket that ended the last collection; empty at the end of the text. */
  #closing = '';
  #cut: number | undefined;
  /** Whether the first value of the file is being read. Only that can be a map around the history. */
  #isFirst: boolean;
  /** The list in the field `history` of that map, and where it ends. */
  #wrapped: { readonly history: readonly EdnValue[]; readonly end: number } | undefined;

  constructor(text: string, isJson: boolean, { at, line }: Start) {
    this.#text = text;
    this.#isJson = isJson;
    this.#at = at;
    this.#line = line;
    this.#isFirst = text.slice(0, at).trim() === '';
  }

  document(): EdnDocument {
    const values: EdnValue[] = [];
    for (let value = this.#whole(0); value !== undefined; value = this.#whole(0)) {
      values.push(value);
      this.#isFirst = false;
    }
    if (this.#closing !== '') throw new EdnError(this.#line, `'${this.#closing}' has no opening bracket`);
    return { values, lines: this.#lines, cut: this.#cut };
  }

  /** The next value; undefined also where the end of the text cuts it off. */
  #whole(depth: number): EdnValue | undefined {
    const begin = this.#at;
    const line = this.#line + this.#pendingLines;
    try {
      return this.#value(depth);
    } catch (error) {
      if (!(error instanceof EndError)) throw error;
      const wrapped = depth === 0 && this.#isFirst ? this.#wrapped : undefined;
      const rest = this.#text.slice(wrapped?.end ?? begin);
      const [blanks = ''] = /^(?:[\s,]|(?:;|\/\/)[^\n]*)*/.exec(rest) ?? [];
      // With another operation behind it, the value lacks a bracket or a quote, and the rest of the file must not be ignored.
      if (operationsIn(rest) > (wrapped === undefined ? 1 : 0) || NEXT_ENTRY.test(rest.slice(blanks.length))) throw error;
      this.#cut = wrapped === undefined ? line + newlines(blanks) : (this.#cut ?? this.#line);
      this.#closing = '';
      this.#at = this.#text.length;
      return wrapped && { history: wrapped.history };
    }
  }

  /** The next value; undefined at the end of a collection or of the text. */
  #value(depth: number): EdnValue | undefined {
    if (depth > DEPTH_MAX) throw new EdnError(this.#line, `values are nested more than ${DEPTH_MAX} levels deep; flatten them`);
    const token = this.#next();
    const line = this.#line;
    switch (token) {
      case '':
      case ')':
      case ']':
      case '}':
        this.#closing = token;
        return undefined;
      case '(':
      case '[':
        return this.#placed(this.#items(token, depth), line, depth);
      case '#{':
        return this.#placed(sorted(this.#items(token, depth)), line, depth);
      case '{':
        return this.#placed(this.#map(depth), line, depth);
      case '#_':
        this.#follower(token, depth);
        return this.#value(depth);
      default:
        if (this.#isJson) return this.#jsonAtom(token);
        if (token.startsWith('##')) return token.slice(2);
        // Ignores tags. Jepsen tags its operations, which are maps.
        return token.startsWith('#') ? this.#follower(token, depth) : this.#atom(token);
    }
  }

  #next(): string {
    const pattern = this.#isJson ? JSON_TOKEN : EDN_TOKEN;
    pattern.lastIndex = this.#at;
    const [whole = '', token = ''] = pattern.exec(this.#text) ?? [];
    const blanks = whole.slice(0, whole.length - token.length);
    this.#at += whole.length;
    // The line on which the token begins. Line breaks inside the token count for the next one.
    this.#line += this.#pendingLines + newlines(blanks);
    this.#pendingLines = newlines(token);
    return token;
  }

  #pendingLines = 0;

  #placed<T extends EdnValue>(value: T, line: number, depth: number): T {
    if (depth <= ENTRY_DEPTH_MAX) this.#lines.set(value, line);
    return value;
  }

  #items(opening: string, depth: number): EdnValue[] {
    const line = this.#line;
    const items: EdnValue[] = [];
    const isWrapped =
      depth === 1 && this.#isFirst && HISTORY_FIELD.test(this.#text.slice(Math.max(0, this.#at - HISTORY_FIELD_LENGTH_MAX), this.#at));
    const isHistory = isWrapped || (depth === 0 && opening !== '{');
    const next = (): EdnValue | undefined => (isHistory ? this.#whole(depth + 1) : this.#value(depth + 1));
    for (let item = next(); item !== undefined; item = next()) items.push(item);
    if (isWrapped) this.#wrapped = { history: items, end: this.#at };
    const expected = CLOSING[opening] ?? '';
    if (this.#closing === expected) {
      this.#closing = '';
      return items;
    }
    if (this.#closing !== '') throw new EdnError(this.#line, this.#unclosed(`'${this.#closing}' comes`, expected, opening, line));
    // A history in brackets whose end is missing has whole operations.
    if (isHistory && typeof items[0] === 'object') {
      this.#cut ??= this.#line;
      return items;
    }
    throw new EndError(this.#line, this.#unclosed('the file ends', expected, opening, line));
  }

  #unclosed(seen: string, expected: string, opening: string, line: number): string {
    return `${seen} before the '${expected}' for the '${opening}' of line ${line}; is the file complete?`;
  }

  #map(depth: number): { readonly [key: string]: EdnValue } {
    const line = this.#line;
    const items = this.#isJson ? this.#jsonItems(depth) : this.#items('{', depth);
    if (items.length % 2 === 1) throw new EdnError(line, `the key ${valueText(items.at(-1))} of a map has no value`);
    const entries: [string, EdnValue][] = [];
    for (let i = 0; i < items.length; i += 2) {
      const key = items[i];
      entries.push([typeof key === 'string' ? key : valueText(key), items[i + 1] ?? null]);
    }
    return Object.fromEntries(entries);
  }

  /** The keys and values of a JSON object in turns. */
  #jsonItems(depth: number): EdnValue[] {
    const line = this.#line;
    const items: EdnValue[] = [];
    for (let key = this.#value(depth + 1); key !== undefined; key = this.#value(depth + 1)) {
      const colon = this.#next();
      const value = colon === ':' ? this.#value(depth + 1) : undefined;
      const isEnd = colon === '' || (value === undefined && colon === ':' && this.#closing === '');
      if (isEnd) throw new EndError(this.#line, this.#unclosed('the file ends', '}', '{', line));
      if (typeof key !== 'string' || value === undefined)
        throw new EdnError(this.#line, `this is not JSON: ${valueText(key)} has no value`);
      items.push(key, value);
    }
    if (this.#closing === '') throw new EndError(this.#line, this.#unclosed('the file ends', '}', '{', line));
    if (this.#closing !== '}') throw new EdnError(this.#line, this.#unclosed(`'${this.#closing}' comes`, '}', '{', line));
    this.#closing = '';
    return items;
  }

  #follower(token: string, depth: number): EdnValue {
    const line = this.#line;
    const value = this.#value(depth + 1);
    if (value !== undefined) return value;
    throw new (this.#closing === '' ? EndError : EdnError)(line, `${token} must be followed by a value`);
  }

  #atom(token: string): EdnValue {
    if (token.startsWith('"')) return this.#string(token);
    if (token === 'nil') return null;
    if (token === 'true' || token === 'false') return token === 'true';
    const number = numberOf(token);
    if (number !== undefined) return number;
    if (token.startsWith('\\') && token.length > 1) return CHARACTERS[token.slice(1)] ?? token.slice(1);
    if (/^[:\w.*+!?<>=$%&/|'-]/.test(token)) return token.startsWith(':') ? token.slice(1) : token;
    throw new (this.#at === this.#text.length ? EndError : EdnError)(this.#line, `'${token}' is not EDN`);
  }

  #jsonAtom(token: string): EdnValue {
    if (token.startsWith('"')) return this.#string(token);
    if (token === 'null') return null;
    if (token === 'true' || token === 'false') return token === 'true';
    const number = numberOf(token);
    if (number !== undefined) return number;
    // The end of the file may cut off a word or a number.
    const begin = this.#at - token.length;
    const message = `this is not JSON: no value begins with '${this.#text.slice(begin, begin + 40).trim()}'`;
    throw this.#at === this.#text.length ? new EndError(this.#line, message) : new EdnError(this.#line, message);
  }

  #string(token: string): string {
    if (token === '"') throw new EndError(this.#line, 'a string has no closing quote; is the file complete?');
    const text = token.slice(1, -1);
    return text.includes('\\') ? text.replace(/\\(u[0-9a-fA-F]{4}|[\s\S])/g, (_, escape: string) => this.#escaped(escape)) : text;
  }

  #escaped(escape: string): string {
    if (escape.length > 1) return String.fromCharCode(Number.parseInt(escape.slice(1), 16));
    const character = ESCAPES[escape];
    if (character === undefined) throw new EdnError(this.#line, `a string has the unknown escape sequence '\\${escape}'`);
    return character;
  }
}

/** Integers above 2^53 stay exact. So does a decimal with the suffix `M`: if a number would round it, it becomes a string with that suffix. */
function numberOf(token: string): number | bigint | string | undefined {
  const match = NUMBER.exec(token);
  if (match === null) return undefined;
  const digits = token.replace(/[NM]$/, '');
  const number = Number(digits);
  const isInteger = match[1] === undefined && match[2] === undefined;
  if (isInteger) return Number.isSafeInteger(number) ? number : BigInt(digits.replace(/^\+/, ''));
  const [exact, rounded] = token.endsWith('M') ? [amountOf(token), amountOf(number)] : [];
  return exact && rounded && amountText(exact) !== amountText(rounded) ? `${amountText(exact)}M` : number;
}

/** Sets compare by their members. */
const sorted = (items: readonly EdnValue[]): EdnValue[] =>
  items
    .map((item) => ({ item, text: valueText(item) }))
    .sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0))
    .map(({ item }) => item);

const newlines = (text: string): number => {
  let count = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++;
  return count;
};
