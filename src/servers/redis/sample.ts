/** Draws elements. A negative count allows the same one several times, as in SRANDMEMBER. */
export function sample<T>(from: readonly T[], count: number, random: () => number): readonly T[] {
  const rest = [...from];
  const drawn: T[] = [];
  while (drawn.length < Math.abs(count) && rest.length > 0) {
    const index = Math.floor(random() * rest.length);
    drawn.push(...(count < 0 ? rest.slice(index, index + 1) : rest.splice(index, 1)));
  }
  return drawn;
}
