/** Formats times, counts and values for reports. The formats do not depend on the machine's locale. */
import type { Micros, TraceValue } from '../src/core/ports.js';
import type { FaultDraw, NetworkShape, Strategy } from '../src/core/run.js';
import { mapStrings } from '../src/core/values.js';
import { masked } from './credentials.js';

/** `12.345678`: seconds with all microseconds. */
export function clockTime(micros: Micros): string {
  return `${Math.floor(micros / 1_000_000)}.${String(micros % 1_000_000).padStart(6, '0')}`;
}

/** `1.5 s`, `20 ms`, `50 us`: exact, in the largest unit that keeps the value at least 1. */
export function duration(micros: Micros): string {
  if (Math.abs(micros) >= 1_000_000) return `${micros / 1_000_000} s`;
  if (Math.abs(micros) >= 1_000) return `${micros / 1_000} ms`;
  return `${micros} us`;
}

/** `1 fault`, `2 000 faults`. */
export function counted(count: number, singular: string): string {
  return `${grouped(count)} ${singular}${count === 1 ? '' : 's'}`;
}

/** `1 234 567`. */
export function grouped(count: number): string {
  return String(count).replace(/^-?\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ' '));
}

/** The spaces within `grouped` numbers, at which no line may break. */
export const WITHIN_NUMBER = /(?<=(?<![\w.])\d{1,3}) (?=\d{3}(?![\w]))/g;

/** A value in short: strings without quotes, lists with commas, a rate as a fraction. */
export function plain(value: TraceValue | undefined): string {
  if (value === undefined) return '';
  if (typeof value === 'string') return /^[\x21-\x7e]+$/.test(value) ? value : JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return String(value);
  if (isList(value)) return value.length === 0 ? '[]' : value.map(plain).join(',');
  const names = Object.keys(value).sort();
  if (names.join() === 'denominator,numerator') return `${plain(value['numerator'])}/${plain(value['denominator'])}`;
  return `{${names.map((name) => `${name}=${plain(value[name])}`).join(' ')}}`;
}

/** Control characters other than a tab, line breaks, and characters that change the direction of the text around them. */
const UNPRINTABLE = /(?!\t)[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;
/** A word that begins a command to the runner of GitHub Actions, which ignores white space before it: `::error::`, `::error file=a::`. */
const WORKFLOW_COMMAND = /(?<!\S)::(?=[a-z][\w-]*(?:\s.*)?::)/gi;
/** Commands that CI systems accept anywhere in a line: `##[error]`, `##vso[task.complete]`, `##teamcity[...]`. */
const LOG_COMMAND = /##(?=\w*\[)/g;

/**
 * Text of programs, users' files and errors for one line of a terminal or a log. It could otherwise change the terminal, begin a line of its
 * own, or give commands to a CI system. What could do that is replaced by `?`, and credentials are masked.
 */
export function printable(text: string): string {
  return masked(text).replace(UNPRINTABLE, '?').replace(WORKFLOW_COMMAND, '?:').replace(LOG_COMMAND, '?#');
}

/** `printable` for text of several lines. */
export const printableLines = (text: string): string => masked(text).split(/\r?\n/).map(printable).join('\n');

/** Plain data with `printable` keys and texts. */
export const printableData = <T>(value: T): T => mapStrings(value, printable);

/** The same JSON text, with escapes for what `printable` would replace. */
export const printableJson = (json: string): string =>
  json
    .replace(/[\u007f-\u009f\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replace(LOG_COMMAND, '#\\u0023');

/** Wraps a text at spaces to lines of this width. A longer word gets a line of its own, and a number stays whole. */
export function folded(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  const joints = new Set([...text.matchAll(WITHIN_NUMBER)].map(({ index }) => index));
  const words = text.replace(/ /g, (space, at: number) => (joints.has(at) ? space : '\0')).split('\0');
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

/** All fields except these, as `name=value`. */
export function fieldsOf(record: object, except: readonly string[]): string {
  return Object.entries(record as Readonly<Record<string, TraceValue | undefined>>)
    .filter(([name, value]) => value !== undefined && !except.includes(name))
    .map(([name, value]) => `${name}=${plain(value)}`)
    .join(' ');
}

/** The episode and the parameters of a drawn fault. */
export function describeFault({ params, before, untilNext, once, stepWeight }: FaultDraw): string {
  if (stepWeight !== undefined)
    return `for ${duration(params.durationMicros)} from a step  ${fieldsOf(params, ['startMicros', 'durationMicros', 'nodes'])}`.trimEnd();
  if (before !== undefined) {
    const rest = fieldsOf(params, ['startMicros', 'durationMicros', 'nodes', 'aim']);
    const length = `${untilNext === true ? 'until the next one, or ' : ''}for ${duration(params.durationMicros)}`;
    return `${length} on ${before.host} at step '${before.step}' #${before.occurrence}  ${rest}`.trimEnd();
  }
  const until = params.startMicros + params.durationMicros;
  const episode = `${duration(params.startMicros)} to ${duration(until)}${once === true ? ', once' : ''}`;
  return `${episode}  ${fieldsOf(params, ['startMicros', 'durationMicros'])}`.trimEnd();
}

export function describeNetwork(network: NetworkShape): string {
  const { latencyMicrosMin, latencyMicrosMax, jitterMicros, tailOneIn, tailMicros, bytesPerSecond, lossPerMille = 0 } = network;
  const tail = tailOneIn === 0 ? '' : `, 1 in ${tailOneIn} messages takes ${duration(tailMicros)} longer`;
  const bandwidth = bytesPerSecond === 0 ? '' : `, ${grouped(bytesPerSecond)} bytes/s`;
  const loss = lossPerMille === 0 ? '' : `, ${lossPerMille} of 1 000 messages get lost`;
  return `${duration(latencyMicrosMin)} to ${duration(latencyMicrosMax)} one way, jitter ${duration(jitterMicros)}${tail}${bandwidth}${loss}`;
}

export function describeStrategy(strategy: Strategy): string {
  switch (strategy.kind) {
    case 'pct':
      return `pct, depth ${strategy.depth}, priority changes within ${grouped(strategy.horizon)} events`;
    case 'replay':
      return `replay of ${counted(strategy.decisions.length, 'decision')}`;
    case 'fifo':
    case 'random':
    case 'pos':
      return strategy.kind;
  }
}

const isList = (value: object): value is readonly TraceValue[] => Array.isArray(value);

/** As `23:59:59.999998 UTC`. @param micros since midnight */
export function timeOfDay(micros: number): string {
  const seconds = Math.floor(micros / 1_000_000);
  const parts = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => String(part).padStart(2, '0'));
  return `${parts.join(':')}.${String(micros % 1_000_000).padStart(6, '0')} UTC`;
}
