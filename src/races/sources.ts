/** The names under which state is compared and reported. Things that differ only by an id share one. */
import { withOperation } from '../core/operations/request-operation.js';
import { isTooDeep } from './nesting.js';

const ID_LIKE = /[\w-]*\d[\w-]*|[\w-]{20,}/g;
/** A generated token may contain `_` and `-` too, so only what it hardly ever is counts as words: `balance_7`, `order-UUID`, `a-name-of-many-words`. */
const WORDS_AND_ID = /^((?:[a-z]{2,}[_-])+)(?:\d+|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/;
const WORDS = /^(?:v\d|[a-z]+(?:[_-][a-z]+)+)$/;
/** In a route, `b2b` and `transferMoneyToAccount` are names too. To mistake a token for one only keeps two findings apart. */
const ROUTE_NAME = /^[a-z_-]*\d?[a-z_-]+$/i;

export const patternOf = (name: string): string =>
  name.replace(ID_LIKE, (part) => (WORDS.test(part) ? part : `${WORDS_AND_ID.exec(part)?.[1] ?? ''}#`));

/** Without its query, and with letters outside ASCII decoded. Their escapes have digits, and would count as ids. */
export const plainPathOf = (path: string): string =>
  (path.split('?')[0] ?? '').replace(/(?:%[89a-f][\da-f])+/gi, (escapes) => new URLSearchParams(`=${escapes}`).get('') ?? escapes);

export const routeOf = (method: string, path: string): string =>
  `${method.toUpperCase()} ${plainPathOf(path).replace(/[^/]+/g, (part) => (ROUTE_NAME.test(part) ? part : patternOf(part)))}`;

export const DAY_MS = 86_400_000;
/** 13 h 17 min. No usual deadline ends there, so the duration of a run moves none into the next day. */
const DAY_ENDS_MS = 797 * 60_000;

/** The day that lies so many milliseconds ahead. */
export const daysAhead = (ms: number): number => Math.ceil((ms - DAY_ENDS_MS) / DAY_MS);

export const fileSource = (path: string): string => `file ${path.replace(/[^/.]+/g, patternOf)}`;
export const callRoute = (method: string, host: string, path: string, operation?: string): string =>
  withOperation(`${method} ${host}${patternOf(path.split('?')[0] ?? '')}`, operation);
export const callSource = (route: string): string => `call ${route}`;
/** The parts of a `callSource`. It is an id that users write in `ignore`, so its form is fixed. */
export function calledIn(source: string): { readonly host: string; readonly operation: string | undefined } {
  return { host: source.split(/[ /]/)[2] ?? '', operation: / \((.*)\)$/.exec(source)?.[1] };
}

export const readSource = (name: string): string => `read ${name}`;
export const responseSource = (name: string): string => `response ${name}`;

/** `stored`: in a server. `read`: the response to a GET that shows state. `response` and `status`: of the requests of a trial. */
type SourceKind = 'stored' | 'file' | 'call' | 'read' | 'response' | 'status';

export const kindOf = (source: string): SourceKind =>
  (/^(file|call|read|response|status) /.exec(source)?.[1] as SourceKind | undefined) ?? 'stored';

export const isCall = (source: string): boolean => kindOf(source) === 'call';
export const isRead = (source: string): boolean => kindOf(source) === 'read';
/** Whether the service keeps it, in a store or a file. */
export const isKept = (source: string): boolean => kindOf(source) === 'stored' || kindOf(source) === 'file';

/** JSON and forms become structures, so that their fields are compared one by one. @param tooDeep replaces JSON that is nested too deeply */
export function structured(text: string, contentType = '', tooDeep: unknown = text): unknown {
  if (contentType.includes('x-www-form-urlencoded')) return Object.fromEntries(new URLSearchParams(text));
  if (!contentType.includes('json') && !/^\s*[[{]/.test(text)) return text;
  try {
    const value: unknown = JSON.parse(text);
    return isTooDeep(text) ? tooDeep : value;
  } catch {
    return text;
  }
}

/** A name in its parts, so that a token in it is masked or renamed by itself. */
export const partsOf = (name: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    name
      .split(/[:/?&=]/)
      .filter(Boolean)
      .entries(),
  );
