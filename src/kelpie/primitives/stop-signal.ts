/** Asks a node to stop. The request is kept, because it may come before the node waits for it. */
export class StopSignal {
  #raised = false;
  readonly #waiters: (() => void)[] = [];

  get raised(): boolean {
    return this.#raised;
  }

  raise(): void {
    this.#raised = true;
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  /** Resolves once the signal is raised, at once if it was raised before. */
  wait(): Promise<void> {
    if (this.#raised) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push(resolve));
  }
}
