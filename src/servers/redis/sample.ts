/** Draws elements. A negative count allows the same one several times, as in SRANDMEMBER. */
export function sample<T>(from: readonly T[], count: number, random: () => number): readonly T[] {
  // One element cannot repeat, so it needs no copy.
  const rest = count > 1 ? [...from] : undefined;
  const drawn: T[] = [];
  while (drawn.length < Math.abs(count) && (rest ?? from).length > 0) {
    const index = Math.floor(random() * (rest ?? from).length);
    drawn.push(...(rest?.splice(index, 1) ?? from.slice(index, index + 1)));
  }
  return drawn;
}
