/** Exact sums of money. In floating point, 0.1 and 0.2 do not add up to 0.3, and integers above 2^53 lose their last digits. */
import type { Json } from '../linearizability/value-text.js';

/** `units` times ten to the power of `exponent`. */
export interface Amount {
  readonly units: bigint;
  readonly exponent: number;
  /** Whether it has, or is made of, a float with more digits than are reliable. */
  readonly isRounded: boolean;
}

/** Exponents of floating point have at most three digits. */
const DECIMAL = /^([+-]?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?M?$/i;
/** Floating point keeps every decimal with so many digits. */
const EXACT_DIGITS = 15;

const ZERO: Amount = { units: 0n, exponent: 0, isRounded: false };

/** Undefined for what is no number. A decimal of EDN that floating point cannot keep is a string that ends with `M`. */
export function amountOf(value: Json): Amount | undefined {
  const isNumeric = typeof value === 'number' || typeof value === 'bigint' || (typeof value === 'string' && value.endsWith('M'));
  const match = isNumeric ? DECIMAL.exec(String(value)) : null;
  if (match === null) return undefined;
  const [, whole = '', fraction = '', power = '0'] = match;
  const isRounded = typeof value === 'number' && !Number.isSafeInteger(value) && Number(value.toPrecision(EXACT_DIGITS)) !== value;
  return { units: BigInt(whole + fraction), exponent: Number(power) - fraction.length, isRounded };
}

function plus(a: Amount, b: Amount): Amount {
  const exponent = Math.min(a.exponent, b.exponent);
  const scaled = (one: Amount): bigint => one.units * 10n ** BigInt(one.exponent - exponent);
  return { units: scaled(a) + scaled(b), exponent, isRounded: a.isRounded || b.isRounded };
}

export const sumOf = (amounts: readonly Amount[]): Amount => amounts.reduce(plus, ZERO);

/** Without zeros at the end of the fraction. */
export function amountText(amount: Amount): string {
  const { units, exponent } = plus(amount, ZERO);
  const digits = String(units < 0n ? -units : units).padStart(1 - exponent, '0');
  const point = digits.length + exponent;
  const fraction = digits.slice(point).replace(/0+$/, '');
  return `${units < 0n ? '-' : ''}${digits.slice(0, point)}${fraction === '' ? '' : `.${fraction}`}`;
}

/** Exactly, unless a balance was rounded. Then a system computes with floating point, and each of its `count` balances may be off in its last digit. */
export function areEqual(a: Amount, b: Amount, count: number): boolean {
  const { units, exponent, isRounded } = plus(a, { ...b, units: -b.units });
  if (units === 0n || !isRounded) return units === 0n;
  return Math.abs(Number(`${units}e${exponent}`)) <= count * Number.EPSILON * Math.abs(Number(amountText(a)));
}
