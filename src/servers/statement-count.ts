/** Counts the statements that databases have served in this thread. Each makes a few events, but costs as much as dozens. */
let statements = 0;

export function countStatement(): void {
  statements++;
}

export const statementsSoFar = (): number => statements;
