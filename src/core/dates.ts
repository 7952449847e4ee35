/** Pure layers may not name `Date`, since it reads the clock. A date of a given time is only a value. */

/** @param time an ISO string, or milliseconds since 1970 */
export const dateOf = (time: string | number): Date => new Date(time);

/** It also holds for the dates of another realm, such as those of Jest. */
export const isDate = (value: unknown): value is Date => Object.prototype.toString.call(value) === '[object Date]';
