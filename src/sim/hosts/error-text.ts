/** How a run reports an error that nothing caught. */
const CAUSES_MAX = 5;

/** The error with what caused it: `fetch failed` alone says nothing. */
export function textOf(error: unknown): string {
  let text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  let cause = error instanceof Error ? error.cause : undefined;
  for (let depth = 0; cause instanceof Error && depth < CAUSES_MAX; depth++) {
    text += `, caused by ${cause.name}: ${cause.message}`;
    cause = cause.cause;
  }
  return text;
}
