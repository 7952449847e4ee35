/**
 * Reads histories of other tools: EDN as Jepsen writes it, and JSON with the same fields. Both may be a list, one entry after the other, or a
 * list inside a map. A history may be in several files, one for each client or machine; then `time` puts the operations in order. Operations
 * of the nemesis are skipped.
 */
import { type HistoryEvent, type Invocation, misread as misreadHistory } from '../../src/checkers/histories/history.js';
import { isTransaction } from '../../src/checkers/histories/transaction-history.js';
import { valueText } from '../../src/checkers/linearizability/value-text.js';
import { printable } from '../../reports/text.js';
import { parseJson } from '../../src/text/text-file.js';
import { UsageError } from '../../src/core/usage-error.js';
import { EdnError, type EdnDocument, type EdnValue, parseEdn, parseJsonValues } from './edn.js';

/** The message has names and values of the file. */
const misread = (file: string, line: number, message: string): UsageError => misreadHistory(file, line, printable(message));

/** Enough for about two million operations. */
export const HISTORY_BYTES_MAX = 256_000_000;

const TYPES = ['invoke', 'ok', 'fail', 'info'] as const;

export interface HistorySource {
  readonly file: string;
  readonly text: string;
  /** Whether the file is compressed and lacks its end. */
  readonly isCut?: boolean;
}

export interface ReadHistory {
  /** In the order of their calls. */
  readonly invocations: readonly Invocation[];
  /** What a reader of the verdict must know about the files, each a sentence. */
  readonly notes: readonly string[];
}

interface Entry {
  readonly line: number;
  readonly value: EdnValue;
}

interface Entries {
  readonly entries: readonly Entry[];
  readonly notes: readonly string[];
}

type Begun = Pick<Invocation, 'call' | 'callAt'>;

/** Throws UsageError, which names the file, the line and the field. */
export function readHistory(sources: readonly HistorySource[]): ReadHistory {
  const isJoined = sources.length > 1;
  const notes: string[] = [];
  const files = sources.map(({ file, text, isCut }) => {
    if (isCut === true) notes.push(`${file} ends in the middle of its compressed data, and was read up to there.`);
    const read = entriesOf(file, text);
    notes.push(...read.notes);
    if (read.entries.length === 0)
      throw new UsageError(`${file} has no operations; it must have maps such as {:type :invoke, :process 0, :f :read, :value nil}`);
    const defaults = defaultsOf(read.entries);
    return read.entries.flatMap(({ line, value }) => eventOf(file, line, value, isJoined, defaults) ?? []);
  });
  if (files.every((events) => events.length === 0)) {
    throw new UsageError(`${sources.map(({ file }) => file).join(', ')} has no operations of clients, only some of the nemesis`);
  }
  if (files.every((events) => events.every(({ type, fields }) => type !== 'invoke' && fields['f'] === undefined))) {
    notes.push('The history has no invocations, so all transactions count as concurrent, and their order in real time is not checked.');
    return { invocations: concurrent(files.flat()), notes };
  }
  const positions = positionsOf(files, sources);
  if (positions !== undefined) {
    notes.push('The field time gives the order of the operations, and equal times count as concurrent.');
  } else notes.push(...ignoredTimeNotes(sources[0]?.file ?? '', files.flat()));
  const shared = isJoined ? sharedProcesses(files) : new Set<string>();
  const done: Invocation[] = [];
  /** Calls whose answer may be in the next file of the same log. */
  const left = new Map<string, Begun>();
  let place = 0;
  for (const [at, events] of files.entries()) {
    const open = new Map<string, Begun>();
    const file = sources[at]?.file ?? '';
    for (const event of events) {
      const position = positions?.get(event) ?? place;
      place++;
      if (event.type === 'invoke') {
        refuseSecondCall(file, event, open.get(event.process));
        const call = shared.has(event.process) ? { ...event, process: `${event.process} of ${file}` } : event;
        open.set(event.process, { call, callAt: position });
        continue;
      }
      const own = open.get(event.process);
      const begun = own ?? left.get(event.process);
      (own === undefined ? left : open).delete(event.process);
      done.push({ ...answered(file, event, begun, position), answer: event, answerAt: position });
    }
    for (const [process, begun] of open) {
      const earlier = left.get(process);
      if (earlier !== undefined) done.push({ ...earlier, answer: undefined, answerAt: undefined });
      left.set(process, begun);
    }
  }
  for (const begun of left.values()) done.push({ ...begun, answer: undefined, answerAt: undefined });
  return { invocations: done.sort((a, b) => a.callAt - b.callAt), notes };
}

/** Invocations for a history that has only completions. Each begins before any of them ends. */
const concurrent = (completions: readonly HistoryEvent[]): readonly Invocation[] =>
  completions.map((answer, at) => ({ call: { ...answer, type: 'invoke' }, callAt: at, answer, answerAt: completions.length + at }));

function refuseSecondCall(file: string, event: HistoryEvent, begun: Begun | undefined): void {
  if (begun === undefined) return;
  if (event.fields['process'] === undefined) {
    throw misread(
      file,
      event.line,
      `field process is missing, and this transaction overlaps that of line ${begun.call.line}; add process to every entry, so that responses can be matched to their invocations`,
    );
  }
  throw misread(
    file,
    event.line,
    `field process: ${event.process} invokes ${event.f} before its ${begun.call.f} of line ${begun.call.line} has completed; a process can do only one operation at a time, so give each client its own`,
  );
}

/** The call that this answer belongs to. */
function answered(file: string, event: HistoryEvent, begun: Begun | undefined, position: number): Begun {
  if (begun === undefined) {
    throw misread(
      file,
      event.line,
      `field type: ${event.type} completes an operation of process ${event.process}, which has not invoked one; is a line missing?`,
    );
  }
  if (begun.call.f !== event.f) {
    throw misread(
      file,
      event.line,
      `field f: ${event.f} completes the ${begun.call.f} that process ${event.process} invoked on line ${begun.call.line}; both must have the same f`,
    );
  }
  if (position < begun.callAt) {
    throw misread(file, event.line, `field time: the response comes before its call of line ${begun.call.line}; both need the same clock`);
  }
  return begun;
}

/** Processes of several files that have the same name are different clients. */
function sharedProcesses(files: readonly (readonly HistoryEvent[])[]): ReadonlySet<string> {
  const seen = new Set<string>();
  const shared = new Set<string>();
  for (const events of files) {
    const own = new Set(events.filter(({ type }) => type === 'invoke').map(({ process }) => process));
    for (const process of own) (seen.has(process) ? shared : seen).add(process);
  }
  return shared;
}

/**
 * Positions by `time`, for logs that were joined; undefined when the order of the file counts. It does for a history whose field `index`
 * counts up, as Jepsen writes it.
 */
function positionsOf(
  files: readonly (readonly HistoryEvent[])[],
  sources: readonly HistorySource[],
): ReadonlyMap<HistoryEvent, number> | undefined {
  const events = files.flat();
  const timeOf = ({ fields }: HistoryEvent): number | bigint | undefined => numberIn(fields['time']);
  const untimed = events.find((event) => timeOf(event) === undefined);
  if (untimed !== undefined) {
    if (files.length === 1) return undefined;
    const file = sources[files.findIndex((own) => own.includes(untimed))]?.file ?? '';
    throw misread(file, untimed.line, 'field time is not a number; several files can only be joined by the time of each operation');
  }
  if (files.length === 1 && (countsUp(events.map(timeOf)) || isIndexed(events))) {
    return undefined;
  }
  const timed = events.map((event) => ({ event, time: timeOf(event) ?? 0 }));
  timed.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0));
  const positions = new Map<HistoryEvent, number>();
  let position = 0;
  for (const [at, { event, time }] of timed.entries()) {
    if (at > 0 && timed[at - 1]?.time !== time) position++;
    positions.set(event, position);
  }
  return positions;
}

/** Lines that are out of order give a wrong verdict, so the reader must know that their times did not count. */
function ignoredTimeNotes(file: string, events: readonly HistoryEvent[]): readonly string[] {
  const untimed = events.find(({ fields }) => numberIn(fields['time']) === undefined);
  if (untimed === undefined || events.every(({ fields }) => fields['time'] === undefined) || isIndexed(events)) return [];
  return [
    `${file}, line ${untimed.line}: field time is ${printable(shown(untimed.fields['time']))}, so all times were ignored and the order of the file was checked. To sort by time, give every entry a number.`,
  ];
}

const isIndexed = (events: readonly HistoryEvent[]): boolean => countsUp(events.map(({ fields }) => numberIn(fields['index'])));

const numberIn = (value: EdnValue | undefined): number | bigint | undefined =>
  typeof value === 'number' || typeof value === 'bigint' ? value : undefined;

const countsUp = (numbers: readonly (number | bigint | undefined)[]): boolean =>
  numbers.every((number, at) => {
    const before = at === 0 ? number : numbers[at - 1];
    return number !== undefined && before !== undefined && before <= number;
  });

interface Defaults {
  readonly f?: string;
  readonly process?: number;
}

/**
 * Values for the fields that Elle's histories of transactions leave out. A field has none if a client's entry has another value for it,
 * because its absence is a mistake then.
 */
function defaultsOf(entries: readonly Entry[]): Defaults {
  const isInAny = (has: (fields: { readonly [field: string]: EdnValue }) => boolean): boolean =>
    entries.some(({ value }) => {
      const fields = fieldsOf(value);
      return fields !== undefined && !isNemesis(fields['process']) && has(fields);
    });
  const lacksF = !isInAny(({ f }) => f !== undefined && (typeof f !== 'string' || bare(f) !== 'txn'));
  const lacksProcess = !isInAny(({ process }) => process !== undefined);
  if (!(lacksF || lacksProcess) || !isInAny(({ value = null }) => isTransaction(value))) return {};
  return { ...(lacksF ? { f: 'txn' } : {}), ...(lacksProcess ? { process: 0 } : {}) };
}

/** Other names may be clients of other tools. */
const isNemesis = (process: EdnValue | undefined): boolean => typeof process === 'string' && bare(process) === 'nemesis';

/** Undefined for an operation of the nemesis. */
function eventOf(file: string, line: number, entry: EdnValue, isJoined: boolean, defaults: Defaults): HistoryEvent | undefined {
  const fields = fieldsOf(entry);
  if (fields === undefined) {
    throw misread(
      file,
      line,
      `${valueText(entry).slice(0, 60)} is not a map; an operation is a map with the fields type, process, f and value`,
    );
  }
  const { type, process = defaults.process, f = defaults.f, value = null } = fields;
  if (typeof process !== 'number' && typeof process !== 'string') {
    throw misread(file, line, `field process is ${shown(process)}; it must be the number or name of a client`);
  }
  if (isNemesis(process)) return undefined;
  const known = typeof type === 'string' ? TYPES.find((name) => name === bare(type)) : undefined;
  if (known === undefined) throw misread(file, line, `field type is ${shown(type)}; it must be one of ${TYPES.join(', ')}`);
  if (typeof f !== 'string') throw misread(file, line, `field f is ${shown(f)}; it must be the name of an operation, such as read`);
  return { line, type: known, process: String(process), f: bare(f), value, fields, ...(isJoined ? { file } : {}) };
}

/** The fields of an operation, which may also be a tuple `[process type f value]`. */
function fieldsOf(entry: EdnValue): { readonly [field: string]: EdnValue } | undefined {
  if (typeof entry !== 'object' || entry === null) return undefined;
  if (Array.isArray(entry)) {
    const [process = null, type, f, value = null] = entry as readonly EdnValue[];
    return typeof type === 'string' && typeof f === 'string' ? { process, type, f, value } : undefined;
  }
  const map = entry as { readonly [field: string]: EdnValue };
  const names = Object.keys(map);
  return names.some((name) => name.startsWith(':')) ? Object.fromEntries(names.map((name) => [bare(name), map[name] ?? null])) : map;
}

const shown = (value: EdnValue | undefined): string => (value === undefined ? 'missing' : valueText(value).slice(0, 60));
/** Some JSON exports keep the colon of keywords. */
const bare = (name: string): string => (name.startsWith(':') ? name.slice(1) : name);

/** The first line of `jepsen.log`. */
const LOG_LINE = /^\s*\d{4}-\d\d-\d\d[ T].*\b(?:TRACE|DEBUG|INFO|WARN|ERROR)\b/;
/** A line of `history.txt`, which Jepsen writes beside `history.edn`. */
const TEXT_LINE = /^([^\s[({]+)[ \t]+:(invoke|ok|fail|info)[ \t]+:(\S+)[ \t]*([^\t]*)/;
/** In JSON, an object begins with a string and a colon. In EDN, a colon begins a keyword, so a space comes before it. */
const JSON_START = /^(?:[\s,[]|\/\/[^\n]*\n)*\{(?:\s|\/\/[^\n]*\n)*(?:"(?:[^"\\]|\\.)*"(?::|\s+:[\s"[{\d-])|"(?:[^"\\]|\\.)*$|$)/;
/** A tuple with commas and strings is EDN too, but there `null` would be a symbol. */
const JSON_TUPLE = /^(?:[\s[]|\/\/[^\n]*\n)*\[\s*(?:-?\d+|"[^"]*")\s*,\s*":?(?:invoke|ok|fail|info)"/;
/** The last string may lack its end. */
const STRINGS_AND_COMMENTS = /"(?:[^"\\]|\\.)*"?|\/\/[^\n]*/g;
const ONLY_EDN = /\bnil\b|[\s[{]:(?!\d|true\b|false\b|null\b)\w/;

const isJson = (text: string): boolean =>
  JSON_START.test(text) || (JSON_TUPLE.test(text) && !ONLY_EDN.test(text.replace(STRINGS_AND_COMMENTS, '""')));

const cutNote = (file: string, line: number): string =>
  `${file} ends in the middle of an operation on line ${line}. The operations before it were checked.`;

function entriesOf(file: string, text: string): Entries {
  if (LOG_LINE.test(text.slice(0, 1_000))) {
    throw new UsageError(`${file} is a log, not a history; Jepsen writes the history of the same test to history.edn in this directory`);
  }
  if (TEXT_LINE.test(text.trimStart().slice(0, 1_000))) return textEntries(file, text);
  try {
    const document = isJson(text) ? jsonDocument(text) : parseEdn(text);
    const { cut } = document;
    const entries = unwrapped(document);
    if (cut === undefined) return { entries, notes: [] };
    if (entries.length === 0) throw misread(file, cut, 'the file ends in the middle of its first operation; is it complete?');
    return { entries, notes: [cutNote(file, cut)] };
  } catch (error) {
    if (error instanceof EdnError) throw misread(file, error.line, error.message);
    throw error;
  }
}

/** Parses objects on lines of their own at the speed of JSON.parse, and the rest with the reader that accepts more. */
function jsonDocument(text: string): EdnDocument {
  const values: EdnValue[] = [];
  const lines = new Map<EdnValue, number>();
  let at = 0;
  for (let line = 1; at < text.length; line++) {
    const newline = text.indexOf('\n', at);
    const end = newline === -1 ? text.length : newline;
    const source = text.slice(at, end).trim();
    if (source !== '') {
      const value = objectOf(source);
      if (value === undefined) {
        const rest = parseJsonValues(text, { at, line });
        return { values: [...values, ...rest.values], lines: new Map([...lines, ...rest.lines]), cut: rest.cut };
      }
      values.push(value);
      lines.set(value, line);
    }
    at = end + 1;
  }
  return { values, lines, cut: undefined };
}

/** Undefined where JSON.parse fails, or would round an integer. */
function objectOf(source: string): EdnValue | undefined {
  if (!source.startsWith('{')) return undefined;
  const object = source.endsWith(',') ? source.slice(0, -1) : source;
  if (/\d{16}/.test(object)) {
    const { values, cut } = parseJsonValues(object);
    return values.length === 1 && cut === undefined ? values[0] : undefined;
  }
  try {
    return parseJson(object) as EdnValue;
  } catch {
    return undefined;
  }
}

/** The operations of a document: its values, the items of its lists, or those of a list in its only map. */
function unwrapped({ values, lines }: EdnDocument): readonly Entry[] {
  const isList = (value: EdnValue | undefined): value is readonly EdnValue[] =>
    Array.isArray(value) && (value.length === 0 || typeof value[0] === 'object');
  const [first] = values;
  let entries = values;
  if (values.every(isList)) entries = values.flat();
  else if (values.length === 1 && typeof first === 'object' && first !== null) {
    const fields = first as { readonly [field: string]: EdnValue };
    const isOperation = 'type' in fields || ':type' in fields;
    const inside = fields['history'] ?? (isOperation ? undefined : Object.values(fields).find(isList));
    if (isList(inside)) entries = inside;
  }
  return entries.map((value) => ({ value, line: lines.get(value) ?? 1 }));
}

/** Whether the last line of `history.txt` has no line break and lacks part of its value. A number that lacks digits looks complete. */
function endsWithinLine(lines: readonly string[]): boolean {
  const valueIn = (line: string): string | undefined => TEXT_LINE.exec(line.trim())?.[4];
  const last = lines.at(-1) ?? '';
  if (lines.length === 1 || last.trim() === '') return false;
  const value = valueIn(last);
  // What is left of a process and a type. Anything longer is a wrong line.
  if (value === undefined) return /^\S+(?:\s+:\w*(?:\s+:)?)?$/.test(last.trim());
  if (value === '') return lines.slice(0, -1).every((line) => valueIn(line) !== '');
  try {
    return parseEdn(value).cut !== undefined;
  } catch (error) {
    if (error instanceof EdnError) return false;
    throw error;
  }
}

function textEntries(file: string, text: string): Entries {
  const lines = text.split('\n');
  const isCut = endsWithinLine(lines);
  const entries = (isCut ? lines.slice(0, -1) : lines).flatMap((source, at): Entry[] => {
    if (source.trim() === '') return [];
    const [, process = '', type = '', f = '', value = ''] = TEXT_LINE.exec(source.trim()) ?? [];
    if (type === '') throw misread(file, at + 1, 'this is not a line of history.txt; check history.edn of the same directory instead');
    try {
      const { values, cut } = parseEdn(value);
      if (cut !== undefined) throw new EdnError(at + 1, 'the value is not complete');
      return [{ line: at + 1, value: { process: bare(process), type, f, value: values[0] ?? null } }];
    } catch (error) {
      if (!(error instanceof EdnError)) throw error;
      throw misread(file, at + 1, `${error.message}; check history.edn of the same directory instead`);
    }
  });
  return {
    entries,
    notes: [
      `${file} is a short form of a history. Jepsen writes the whole one to history.edn in the same directory.`,
      ...(isCut ? [cutNote(file, lines.length)] : []),
    ],
  };
}
