/** The input of a linearizability check: a history of operations, and a sequential specification of the object. */

/** One operation of a client. `call` and `end` are positions on one time line. Equal positions count as concurrent. */
export interface HistoryOperation<Input, Output> {
  readonly client: string;
  readonly input: Input;
  /** Position of the invocation. */
  readonly call: number;
  /** Position of the response. Undefined if the result is unknown: the operation may take effect at any time after `call`, or never. */
  readonly end: number | undefined;
  /** Undefined if `end` is. */
  readonly output: Output | undefined;
  /** The object that it concerns, in place of the one that the model names. */
  readonly part?: string;
}

/**
 * @param isPlaced takes the index of an operation in the history.
 * @param before the state that the last operation replaced.
 * @param now all operations that returned before this position are placed.
 */
export type LeadsOn<State> = (state: State, isPlaced: (operation: number) => boolean, before: State, now: number) => boolean;

/**
 * A sequential specification. `apply` must accept every input in every state. The checker can then place an operation with an unknown
 * result last, where no other operation sees it, and needs no separate case for "never took effect".
 */
export interface SequentialModel<State, Input, Output> {
  readonly name: string;
  /** The state of a part before its first operation. */
  initial(part: string): State;
  /** Returns the next state and the result of the operation. Must not change `state`. */
  apply(state: State, input: Input): { readonly state: State; readonly output: Output };
  /** Whether the result that a client saw is the specified one. */
  agrees(specified: Output, seen: Output): boolean;
  /** Must be equal for two states if and only if no operation can distinguish them. */
  fingerprint(state: State): string;
  /** A fingerprint that may also be equal for states that no sequence of these operations can distinguish. */
  fingerprintFor?(history: readonly HistoryOperation<Input, Output>[]): (state: State) => string;
  /** Equal only for inputs with the same effect. Of equal operations without an answer, the search tries only the first. */
  inputText?(input: Input): string;
  /** For operations without an answer. False if a history that is valid with the operation is also valid without it. */
  canShowIn?(history: readonly HistoryOperation<Input, Output>[]): (input: Input) => boolean;
  /** The state for people; the fingerprint when absent. */
  text?(state: State): string;
  /** Whether the operation changes no state at all. The search is much faster for models that say so. */
  isRead?(input: Input): boolean;
  /**
   * Prunes states that cannot produce the remaining responses: the search does not enter a state for which this is false. It must be true
   * for every state that some valid order goes through.
   */
  leadsOn?(history: readonly HistoryOperation<Input, Output>[]): LeadsOn<State>;
  /** Operations on different parts must not affect each other: each part is checked alone (locality, Herlihy and Wing 1990). */
  part(input: Input): string;
}
