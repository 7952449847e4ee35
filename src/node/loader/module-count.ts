/** Counts the modules that simulated processes have run in this thread. They make no events, but are most of the cost of a large program. */
let modules = 0;

export function countModule(): void {
  modules++;
}

export const modulesSoFar = (): number => modules;
