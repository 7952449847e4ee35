/**
 * What an actor stores: its state, the values of its keys, and the payloads of its reminders. A read gives back what was written, so these are
 * plain JSON and dates, and anything else is rejected.
 *
 * A date is its ISO string, with the final `Z` written as `\u005a`. `JSON.stringify` never writes that escape, so it marks a date, while any
 * other reader of JSON gets the usual string.
 */
import { dateOf, isDate } from '../../core/dates.js';
import { isObject, messageOf } from '../../core/values.js';
import { KelpieError } from './errors.js';

const DATE_END = '\\u005a"';
/** In a user's string, a backslash follows another one. */
const DATE_ENDS = /(?<=\d)\\u005a"/g;

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

/** It also holds for the objects of another realm, such as those of Jest. */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return true;
  return Object.getPrototypeOf(prototype) === null && tagOf(value) === 'Object';
}

/** Such as `Map`, `NaN` or the name of a class. */
function kindOf(value: unknown): string {
  if (typeof value !== 'object' || value === null) return typeof value === 'number' ? String(value) : typeof value;
  if (isDate(value)) return 'invalid Date';
  return isPlainObject(value) ? 'object with toJSON' : (value.constructor as { readonly name?: string } | undefined)?.name || 'object';
}

/** Finds the dates of a value, and the first part that would not come back. */
class Survey {
  hasDates = false;
  lost: unknown;
  /** Of `lost`. */
  path = '';

  constructor(readonly allowsInstances: boolean) {}

  /** Throws for a cycle, and for a value that is nested too deeply. */
  keepsAll(value: unknown): boolean {
    try {
      return this.#keeps(value);
    } catch (error) {
      // Its error names the path of a cycle.
      JSON.stringify(value);
      throw error;
    }
  }

  #keeps(value: unknown): boolean {
    if (typeof value === 'string' || typeof value === 'boolean' || value === null || Number.isFinite(value)) return true;
    if (Array.isArray(value)) {
      for (let at = 0; at < value.length; at++) if (!this.#keeps(value[at])) return this.#within(`[${at}]`);
      return true;
    }
    const hasOwnForm = isObject(value) && typeof (value as { readonly toJSON?: unknown }).toJSON === 'function';
    if (!hasOwnForm && (isPlainObject(value) || (this.allowsInstances && tagOf(value) === 'Object'))) {
      const fields = value as Readonly<Record<string, unknown>>;
      for (const name in fields) {
        if (fields[name] !== undefined && Object.hasOwn(fields, name) && !this.#keeps(fields[name])) return this.#within(`.${name}`);
      }
      this.lost = Object.getOwnPropertySymbols(fields).find((key) => Object.prototype.propertyIsEnumerable.call(fields, key));
      return this.lost === undefined;
    }
    this.lost = value;
    if (!isDate(value)) return hasOwnForm && this.allowsInstances;
    this.hasDates = true;
    return !Number.isNaN(value.getTime());
  }

  #within(step: string): false {
    this.path = step + this.path;
    return false;
  }
}

/** A string that does not occur in the text. */
function markerFor(text: string): string {
  let marker = '~';
  while (text.includes(marker)) marker += marker;
  return marker;
}

function withDates(value: unknown, marker: string): string {
  function marked(this: Readonly<Record<string, unknown>>, name: string, json: unknown): unknown {
    const original = this[name];
    return isDate(original) ? dateOf(original.getTime()).toISOString() + marker : json;
  }
  return JSON.stringify(value, marked).replaceAll(`Z${marker}"`, DATE_END);
}

/** `path` is as in `.rows[3].price`. */
export const notKept = (what: string, lost: unknown, path: string): KelpieError =>
  new KelpieError(
    'invalid-argument',
    `${what} must be plain JSON: the ${kindOf(lost)}${path === '' ? '' : ` in ${path.replace(/^\./, '')}`} would be lost; store plain data or a Date`,
  );

/**
 * `undefined` becomes null, and fields that are undefined are left out. `what` names the value in errors. Errors: `invalid-argument`.
 * @param allowsInstances the caller turns the JSON of a class's instance back into one, or never shows it to the code again
 */
export function toStoredText(given: unknown, what: string, allowsInstances = false): string {
  const value = given ?? null;
  const survey = new Survey(allowsInstances);
  try {
    if (survey.keepsAll(value)) {
      const text = JSON.stringify(value);
      return survey.hasDates ? withDates(value, markerFor(text)) : text;
    }
  } catch (error) {
    throw new KelpieError('invalid-argument', `${what} must be plain JSON: ${messageOf(error)}`);
  }
  throw notKept(what, survey.lost, survey.path);
}

export const hasDates = (text: string): boolean => text.includes(DATE_END);

/** Throws SyntaxError. */
export function fromStoredText(text: string): unknown {
  if (!hasDates(text)) return JSON.parse(text);
  const marker = markerFor(text);
  return JSON.parse(text.replace(DATE_ENDS, `Z${marker}"`), (_name, value: unknown) =>
    typeof value === 'string' && value.endsWith(marker) ? dateOf(value.slice(0, -marker.length)) : value,
  );
}
