/** A rule that a team declares: its form, and what its result means. */
import { UsageError } from '../../core/usage-error.js';
import { isObject } from '../../core/values.js';
import type { MongodbMethods } from '../../servers/mongodb/server.js';
import type { PostgresMethods } from '../../servers/postgres/server.js';
import type { RedisMethods } from '../../servers/redis/handle.js';
import { exactJson } from '../imported/exact-numbers.js';
import type { RaceRequest, RaceResponse } from '../race-request.js';

/** A server among `hosts`. SQL databases have `query`, Redis has `command`, and MongoDB has `find` and `command`. */
export type RaceStore = Pick<PostgresMethods, 'query'> & Pick<RedisMethods, 'command'> & Pick<MongodbMethods, 'find' | 'command'>;

/**
 * A query that must return no row, or a function. That returns the items that break the rule, a string that says what is wrong, or whether the
 * rule holds. Its `send` takes a request, or the name of one in `requests`.
 */
export type RaceCheck<Setup = unknown> =
  | string
  | ((
      send: (request: RaceRequest | string) => Promise<RaceResponse>,
      hosts: Readonly<Record<string, RaceStore>>,
      setup: Setup,
    ) => readonly unknown[] | string | boolean | Promise<readonly unknown[] | string | boolean>);

/** Has either `always` or `settled`. */
export interface RaceRule<Setup = unknown> {
  /** Holds in every committed state. An async function is checked after each response instead. */
  readonly always?: RaceCheck<Setup>;
  /** Holds once the service has finished its work. */
  readonly settled?: RaceCheck<Setup>;
  /** The host that runs the query, if there are several SQL servers. */
  readonly host?: string;
}

const FIELDS: readonly string[] = ['always', 'settled', 'host'] satisfies (keyof RaceRule)[];
const EXAMPLE = "{ always: 'select * from stock where count < 0' }";
const ROWS_SHOWN_MAX = 5;

/** Throws UsageError. */
export function checkRules(rules: unknown): void {
  if (!isObject(rules) || Array.isArray(rules))
    throw new UsageError(`the description of races: 'rules' must be like { 'no negative stock': ${EXAMPLE} }`);
  for (const [name, rule] of Object.entries(rules)) {
    if (name.trim() === '') throw new UsageError("the description of races: a rule has an empty name; give it one in 'rules'");
    const { always, settled, host } = (isObject(rule) ? rule : {}) as RaceRule;
    const check = always ?? settled;
    const isCheck = typeof check === 'function' || (typeof check === 'string' && check.trim() !== '');
    if (!isCheck || (always !== undefined && settled !== undefined))
      throw new UsageError(`the rule '${name}' needs either 'always' or 'settled', with a query or a function, as in ${EXAMPLE}`);
    const unknown = Object.keys(rule as object).find((field) => !FIELDS.includes(field));
    if (unknown !== undefined) throw new UsageError(`the rule '${name}' has no field '${unknown}'; choose from ${FIELDS.join(', ')}`);
    if (host !== undefined && typeof check !== 'string')
      throw new UsageError(`the rule '${name}' has a function, which gets all hosts; remove 'host'`);
  }
}

export const isPromise = (value: unknown): value is Promise<unknown> => typeof (value as Partial<Promise<unknown>>)?.then === 'function';

const textOf = (item: unknown): string => (isObject(item) ? exactJson(item) : String(item));

/** The lines that show what breaks a rule. None if it holds. Throws UsageError for a result that could mean either. */
export function breachIn(result: unknown): readonly string[] {
  if (typeof result === 'boolean') return result ? [] : ['the function returned false'];
  if (typeof result === 'string' && result !== '') return [result];
  if (!Array.isArray(result)) {
    const remedy = 'return an array of what breaks the rule, or true if it holds';
    throw new UsageError(`the function returned ${result === '' ? 'an empty string' : textOf(result)}; ${remedy}`);
  }
  if (result.some(isPromise)) throw new UsageError('the function returned an array of promises; await them with Promise.all');
  const shown = result.slice(0, ROWS_SHOWN_MAX).map(textOf);
  return result.length > shown.length ? [...shown, `and ${result.length - shown.length} more`] : shown;
}
