/* oxlint-disable no-restricted-globals -- these calls name their locale and zone */
/** The local time of a process that has set `TZ`, and its locale. */
import type { Ambient } from '../../core/ambient.js';

const DAY_MILLIS = 86_400_000;
const MILLIS_MAX = 8.64e15;
const OFFSET = /GMT(?:([+-])(\d\d):(\d\d)(?::(\d\d))?)?/;

const formats = new Map<string, Intl.DateTimeFormat>();

function nameAt(timeZone: string, millis: number, timeZoneName: 'long' | 'longOffset', locale = 'en-US'): string {
  const key = `${timeZoneName} ${timeZone} ${locale}`;
  const format = formats.get(key) ?? new Intl.DateTimeFormat(locale, { timeZone, timeZoneName });
  formats.set(key, format);
  return format.formatToParts(millis).find(({ type }) => type === 'timeZoneName')?.value ?? '';
}

/** The zone for a value of `TZ`. Undefined if that is no IANA name. */
export function zoneNamed(given = ''): string | undefined {
  const name = given.replace(/^:/, '');
  if (name === '' || name === 'UTC0') return 'UTC';
  // `Intl` also takes offsets and names in lower case, which mean UTC in `TZ`.
  if (!/^[A-Z][^/]*(?:\/[A-Z][^/]*)*$/.test(name)) return undefined;
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone: name }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
}

export const localeOf = (ambient: Ambient): string => ambient.settings?.locale ?? 'en-US';

export const zoneOf = (ambient: Ambient): string => ambient.settings?.timeZone ?? 'UTC';

/** How far local time is ahead of UTC at an instant. */
export function offsetMillis(ambient: Ambient, millis: number): number {
  const zone = ambient.settings?.timeZone;
  if (zone === undefined || !(Math.abs(millis) <= MILLIS_MAX)) return 0;
  const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(nameAt(zone, millis, 'longOffset')) ?? [];
  return (sign === '-' ? -1_000 : 1_000) * (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds));
}

/** The instant of a local time. As ECMAScript demands, a time that is skipped or repeated is read with the offset from before the change. */
export function instantOf(ambient: Ambient, localMillis: number): number {
  const [before, after] = [offsetMillis(ambient, localMillis - DAY_MILLIS), offsetMillis(ambient, localMillis + DAY_MILLIS)];
  const fits = (offset: number): boolean => offsetMillis(ambient, localMillis - offset) === offset;
  return localMillis - (fits(before) || !fits(after) ? before : after);
}

/** The end of `Date.prototype.toString`: `GMT+0900 (Japan Standard Time)`. */
export function zoneText(ambient: Ambient, millis: number): string {
  const zone = zoneOf(ambient);
  const locale = localeOf(ambient);
  if (zone === 'UTC' && locale === 'en-US') return 'GMT+0000 (Coordinated Universal Time)';
  const [, sign = '+', hours = '00', minutes = '00'] = OFFSET.exec(nameAt(zone, millis, 'longOffset')) ?? [];
  return `GMT${sign}${hours}${minutes} (${nameAt(zone, millis, 'long', locale)})`;
}
