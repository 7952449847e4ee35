/** The sockets and servers that the function of a test has opened. Its modules outlive the run, and would use them again in the next one. */

export interface Closable {
  /** Closes it without the network of its run, which is over. Its listeners run in the present one. */
  abandon(): void;
}

export type LeftOpen = Set<Closable>;
