/** Adds decimal numbers exactly, since INCRBYFLOAT counts with more digits than a `number` has. */
import { ReplyError } from './reply.js';

const DECIMAL = /^([+-]?)(\d*)\.?(\d*)$/;
/** More do not fit into the numbers that the real server adds. */
const DIGITS_MAX = 19;
const FRACTION_DIGITS_MAX = 17;

export function addDecimals(first: string, second: string): string {
  const [a, b] = [DECIMAL.exec(first), DECIMAL.exec(second)];
  if (a === null || b === null) return finite(Number(first) + Number(second));
  const digits = Math.max(a[3]?.length ?? 0, b[3]?.length ?? 0);
  const scaled = ([, sign, whole, rest = '']: RegExpExecArray): bigint =>
    BigInt(`${sign === '-' ? '-' : ''}${whole}${rest.padEnd(digits, '0')}` || '0');
  const sum = scaled(a) + scaled(b);
  const size = sum < 0n ? -sum : sum;
  const text = String(rounded(size, Math.min(digits, String(size).length - DIGITS_MAX))).padStart(digits + 1, '0');
  const whole = text.slice(0, text.length - digits);
  const rest = text.slice(whole.length).replace(/0+$/, '');
  return `${sum < 0n ? '-' : ''}${whole}${rest === '' ? '' : `.${rest}`}`;
}

/** Replaces the last digits by zeros. Halves go to the even neighbour. */
function rounded(value: bigint, digits: number): bigint {
  if (digits <= 0) return value;
  const unit = 10n ** BigInt(digits);
  const [whole, rest] = [value / unit, (value % unit) * 2n];
  return (rest > unit || (rest === unit && whole % 2n === 1n) ? whole + 1n : whole) * unit;
}

function finite(sum: number): string {
  if (!Number.isFinite(sum)) throw new ReplyError('ERR increment would produce NaN or Infinity');
  return sum.toLocaleString('en-US', { useGrouping: false, maximumFractionDigits: FRACTION_DIGITS_MAX });
}
