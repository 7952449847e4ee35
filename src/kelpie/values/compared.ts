/** The values of a failed assertion, in words. They go into logs, so they are short, and show nothing inside an object. */

const ITEMS_MAX = 5;
const LENGTH_MAX = 80;

function inWords(value: unknown): string {
  if (value instanceof Set || value instanceof Map || Array.isArray(value)) {
    const items: readonly unknown[] = Array.isArray(value) ? value : [...value.keys()];
    const shown = items.slice(0, ITEMS_MAX).map((item) => (Array.isArray(item) ? 'a list' : inWords(item)));
    return `[${[...shown, ...(items.length > ITEMS_MAX ? [`${items.length - ITEMS_MAX} more`] : [])].join(', ')}]`;
  }
  if (typeof value === 'string') return JSON.stringify(value.slice(0, LENGTH_MAX));
  return value !== null && (typeof value === 'object' || typeof value === 'function') ? 'an object' : String(value);
}

/** @param operands by their source. One that the condition has not reached may throw, and is left out. */
export const comparedValues = (operands: Readonly<Record<string, () => unknown>>): string =>
  Object.entries(operands)
    .flatMap(([source, read]) => {
      try {
        return `${source} is ${inWords(read())}`;
      } catch {
        return [];
      }
    })
    .join('; ');
