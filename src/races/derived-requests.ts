/**
 * A request that `races` has derived from one of the description has its change in its name. `update {"summary":"changed"}` has this body instead
 * of its own, and `update + {"title":"changed"}` has these fields replaced. `join .../a2` has another last segment in its path. So reports
 * show what was derived, and a saved case needs nothing else.
 */
import { isObject } from '../core/values.js';
import type { RaceRequest } from './definition.js';

const DERIVED = /^(.+?) (?:(\+ )?(\{".*\})|\.\.\.\/([^/]+))$/s;
const JSON_LENGTH_MAX = 24;

export const derivedName = (name: string, body: object, keepsOthers: boolean): string =>
  `${name} ${keepsOthers ? '+ ' : ''}${JSON.stringify(body)}`;

export const nameForItem = (name: string, segment: string): string => `${name} .../${segment}`;

/** The name in the description. */
export const describedName = (name: string): string => DERIVED.exec(name)?.[1] ?? name;

/** For a column of a report. A long body is cut after the name of its first field, since the finding's first sentence has it whole. */
export function shortName(name: string): string {
  const json = DERIVED.exec(name)?.[3] ?? '';
  return json.length > JSON_LENGTH_MAX ? name.replace(json, () => `${/^(?:\{"[^"]*":)+/.exec(json)?.[0] ?? '{'}...}`) : name;
}

function merged(own: unknown, change: unknown): unknown {
  if (!isObject(own) || !isObject(change)) return change;
  const fields = own as Readonly<Record<string, unknown>>;
  return { ...fields, ...Object.fromEntries(Object.entries(change).map(([key, value]) => [key, merged(fields[key], value)])) };
}

/** Undefined if the description has no such request. */
export function requestNamed(name: string, described: (name: string) => RaceRequest | undefined): RaceRequest | undefined {
  const own = described(name);
  const [, base, keepsOthers, json = '', segment] = DERIVED.exec(name) ?? [];
  const request = own === undefined && base !== undefined ? described(base) : undefined;
  if (request === undefined) return own;
  const [method, path, body, headers = {}] = request;
  if (segment !== undefined) return [method, path.replace(/[^/?]*(?=\?|$)/, () => segment), body, headers];
  const change: unknown = JSON.parse(json);
  return [method, path, keepsOthers === undefined ? change : merged(body, change), headers];
}
