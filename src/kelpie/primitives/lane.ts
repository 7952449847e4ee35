/** Runs tasks. The implementation decides how many run at once. */
export interface TaskLane {
  run<T>(task: () => Promise<T>): Promise<T>;
}

/** Runs tasks one at a time, in the order of their arrival. */
export class Lane implements TaskLane {
  #tail: Promise<unknown> = Promise.resolve();

  /** Resolves or rejects with the task. The next task runs after either. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#tail.then(task, task);
    this.#tail = result.catch(() => undefined);
    return result;
  }
}
