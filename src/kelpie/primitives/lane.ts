/** Runs tasks one at a time, in the order of their arrival. */
export class Lane {
  #tail: Promise<unknown> = Promise.resolve();

  /** Resolves or rejects with the task. The next task runs after either. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(task, task);
    this.#tail = result.catch(() => undefined);
    return result;
  }
}
