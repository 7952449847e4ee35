/**
 * Ids and tokens that a response in a HAR file has handed to a later request. The service makes other ones when it runs again, so the earlier
 * request is sent first, and the value at the same place of its response replaces the recorded one.
 */
import { isObject } from '../../core/values.js';
import { isReadMethod } from '../../wire/http.js';
import type { RaceRequest, RaceResponse } from '../definition.js';

/** Such a value is recognized anywhere. A shorter one counts only as an id, in a place for ids. */
const LONG = /^(?=.*\d|.{16})[\w.~+/=%:-]{8,}$/;
const ID_NAME = /(?:id|uid|slug|key|code|token|number)s?$/i;
const NAMED_IN_FIELDS = /([\w-]+)("\s*:\s*\[?\s*"?|=)([\w-]+)(?=["&,\]}\s]|$)/g;
/** Of the requests that precede another. */
const EARLIER_MAX = 30;

export type Answer = Pick<RaceResponse, 'headers' | 'body'>;

export interface Exchanged {
  /** Equal requests have the same number. */
  readonly id: number;
  readonly request: RaceRequest;
  /** Undefined if it has failed. */
  readonly answer: Answer | undefined;
}

/** @typeParam Id what identifies a request */
export interface Link<Id> {
  readonly from: Id;
  /** Which of the responses to that request, from 0. */
  readonly nth: number;
  readonly place: string;
  readonly recorded: string;
  /** For a short value, the path segment or field name before it. */
  readonly name?: string | undefined;
}

export interface Needs<Id> {
  readonly links: readonly Link<Id>[];
  /** The requests that make its values, and then also all that wrote before it. */
  readonly earlier: readonly (readonly Id[])[];
}

/** By their places. */
function valuesIn({ headers, body }: Answer): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  const walk = (value: unknown, place: string): void => {
    if (isObject(value)) for (const [key, inner] of Object.entries(value)) walk(inner, `${place}.${key}`);
    else if (typeof value === 'string' || typeof value === 'number') values.set(place, String(value));
  };
  walk(body, '');
  for (const [name, value = []] of Object.entries(headers)) {
    for (const line of [value].flat()) {
      const [, cookie, content = ''] = /^([^=;]+)=([^;]*)/.exec(line) ?? [];
      if (name === 'set-cookie') values.set(`cookie ${cookie}`, content);
      else if (name === 'location') values.set('location.id', /([^/?]*)\/?(?:\?.*)?$/.exec(line)?.[1] ?? '');
      else if (/token|authorization|etag/.test(name)) values.set(`header ${name}`, line.replace(/^Bearer |^(?:W\/)?"|"$/g, ''));
    }
  }
  return values;
}

/** Passes each part of a request as a string, with whether it is the path. */
function withTexts([method, path, body, headers = {}]: RaceRequest, map: (text: string, isPath: boolean) => string): RaceRequest {
  const mapBody = (): unknown => {
    if (typeof body === 'string') return map(body, false);
    if (body instanceof URLSearchParams) return new URLSearchParams(map(body.toString(), false));
    return isObject(body) && !ArrayBuffer.isView(body) ? JSON.parse(map(JSON.stringify(body), false)) : body;
  };
  const [route = '', ...query] = path.split('?');
  const mapped = Object.entries(headers).map(([name, value]) => [name, map(value, false)] as const);
  return [method, [map(route, true), ...query.map((part) => map(part, false))].join('?'), mapBody(), Object.fromEntries(mapped)];
}

/** Passes each value in a place for ids, with the name before it. */
function withNamed(request: RaceRequest, map: (name: string, value: string) => string): RaceRequest {
  return withTexts(request, (text, isPath) => {
    if (!isPath)
      return text.replace(NAMED_IN_FIELDS, (all, name: string, gap: string, value: string) =>
        ID_NAME.test(name) ? name + gap + map(name, value) : all,
      );
    return text
      .split('/')
      .map((segment, at, all) => (at === 0 ? segment : map(all[at - 1] ?? '', segment)))
      .join('/');
  });
}

const stemOf = (name: string): string =>
  name
    .replace(ID_NAME, '')
    .replace(/(?:ies|[sy])?[_-]?$/, '')
    .toLowerCase();

interface Handed extends Omit<Link<number>, 'name'> {
  /** The place of its request in the file. */
  readonly at: number;
  /** The kind of item that it is the id of. */
  readonly subject: string;
}

/** User 1 and cart 1 are told apart by their names. */
function linksOf(request: RaceRequest, handed: readonly Handed[]): readonly (Handed & Link<number>)[] {
  const texts: string[] = [];
  withTexts(request, (text) => {
    texts.push(text);
    return text;
  });
  const whole = texts.join('\n');
  const isUsed = ({ recorded }: Handed): boolean => whole.includes(recorded) || whole.includes(encodeURIComponent(recorded));
  const links: (Handed & Link<number>)[] = handed.filter((one) => LONG.test(one.recorded) && isUsed(one));
  withNamed(request, (name, value) => {
    const equal = LONG.test(value) ? [] : handed.filter(({ recorded }) => recorded === value);
    const best = equal.find(({ subject }) => stemOf(name) !== '' && subject.includes(stemOf(name))) ?? equal.at(-1);
    if (best !== undefined) links.push({ ...best, name });
    return value;
  });
  return links;
}

/** For each request that uses such values, by its id. */
export function needsIn(session: readonly Exchanged[]): ReadonlyMap<number, Needs<number>> {
  const needs = new Map<number, Needs<number>>();
  const handed: Handed[] = [];
  const long = new Set<string>();
  /** For each place in the file, the places of the requests that must precede it. */
  const preceding: (readonly number[])[] = [];
  const closed = (places: readonly number[]): readonly number[] =>
    [...new Set(places.flatMap((at) => [...(preceding[at] ?? []), at]))].sort((a, b) => a - b);
  const writers: number[] = [];

  for (const [at, { id, request, answer }] of session.entries()) {
    const links = linksOf(request, handed);
    const makers = closed(links.map((link) => link.at));
    const copies = session.slice(0, at).flatMap((one, place) => (one.id === id ? [place] : []));
    preceding.push(closed([...makers, ...copies.slice(-1)]));
    if (links.length > 0 && !needs.has(id)) {
      const all = closed([...makers, ...writers]);
      const lists = (all.length > makers.length ? [makers, all] : [makers]).filter(({ length }) => length <= EARLIER_MAX);
      needs.set(id, { links, earlier: lists.map((places) => places.flatMap((place) => session[place]?.id ?? [])) });
    }
    if (answer === undefined) continue;
    if (!isReadMethod(request[0])) writers.push(at);
    const kind = request[1].split(/[/?]/).findLast((segment) => /^[a-z_-]+$/i.test(segment)) ?? '';
    for (const [place, recorded] of valuesIn(answer)) {
      if (LONG.test(recorded) ? long.has(recorded) : !ID_NAME.test(place)) continue;
      long.add(recorded);
      // `cartId` and `cart.id` name their item, and a bare `id` is that of the path.
      const owner = stemOf(place).replace(/\b(?:data|items|results?|location)\b|[^a-z]/g, '');
      handed.push({ from: id, nth: copies.length, place, recorded, at, subject: owner || kind.toLowerCase() });
    }
  }
  return needs;
}

/** @param answers by the name of the request, in their order */
export function withHanded(
  request: RaceRequest,
  links: readonly Link<string>[],
  answers: ReadonlyMap<string, readonly Answer[]>,
): RaceRequest {
  const known = links.flatMap((link) => {
    const answer = answers.get(link.from)?.[link.nth];
    const value = answer && valuesIn(answer).get(link.place);
    return value === undefined ? [] : [{ ...link, value }];
  });
  if (known.length === 0) return request;
  const named = withNamed(request, (name, old) => known.find((one) => one.name === name && one.recorded === old)?.value ?? old);
  const long = known.filter(({ name }) => name === undefined).sort((a, b) => b.recorded.length - a.recorded.length);
  const replace = (text: string, { recorded, value }: (typeof known)[number]): string =>
    text.includes(recorded)
      ? text.replaceAll(recorded, () => value)
      : text.replaceAll(encodeURIComponent(recorded), () => encodeURIComponent(value));
  return withTexts(named, (text) => long.reduce(replace, text));
}
