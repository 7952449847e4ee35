/** Which addresses a bound socket takes. UDP has the same rules. */

export const FIRST_FREE_PORT = 49_152;
export const PORTS = 65_536;

export interface Bound {
  readonly address: string;
  readonly isV6Only?: boolean;
}

export function covers({ address: bound, isV6Only }: Bound, address: string): boolean {
  const isV6 = address.includes(':');
  if (bound === '::') return isV6 || isV6Only !== true;
  return bound === '0.0.0.0' ? !isV6 : bound === address;
}

export const overlap = (one: Bound, other: Bound): boolean => covers(one, other.address) || covers(other, one.address);
