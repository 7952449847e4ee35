/** How a run reports an error that nothing caught. */
const CAUSES_MAX = 5;

/** `String` says nothing about a plain object. */
function valueText(value: unknown): string {
  if (typeof value !== 'object' || value === null || (value.toString ?? Object.prototype.toString) !== Object.prototype.toString)
    return String(value);
  try {
    return JSON.stringify(value);
  } catch {
    return `an object with the fields ${Object.keys(value).join(', ')}`;
  }
}

/** The error with what caused it: `fetch failed` alone says nothing. */
export function textOf(error: unknown): string {
  let text = error instanceof Error ? `${error.name}: ${error.message}` : valueText(error);
  let cause = error instanceof Error ? error.cause : undefined;
  for (let depth = 0; cause instanceof Error && depth < CAUSES_MAX; depth++) {
    text += `, caused by ${cause.name}: ${cause.message}`;
    cause = cause.cause;
  }
  return text;
}
