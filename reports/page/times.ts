/** `3.2615`: simulated seconds as the page writes them. */
export const seconds = (micros: number): string => (micros / 1_000_000).toFixed(4);

/** `3.261500`, as in the log. */
export const exactSeconds = (micros: number): string => (micros / 1_000_000).toFixed(6);
