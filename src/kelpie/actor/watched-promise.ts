/** A promise that reports when code awaits it or gives it a handler. `await` calls `then` of a subclass, unlike that of a plain promise. */
export class WatchedPromise<T> extends Promise<T> {
  #onUse: (() => void) | undefined;

  /** Its rejection never counts as unhandled. */
  static of<T>(outcome: Promise<T>, onUse: (() => void) | undefined): WatchedPromise<T> {
    const watched = new WatchedPromise<T>((resolve, reject) => void outcome.then(resolve, reject));
    watched.catch(() => undefined);
    watched.#onUse = onUse;
    return watched;
  }

  /** Like `then`, for wrappers of `ctx`: only a use of the result counts as a use of the promise. */
  static map<T, Value>(promise: Promise<T>, onValue: (value: T) => Value, onError?: (error: unknown) => Value): Promise<Value> {
    const mapped = Promise.prototype.then.call(promise, onValue, onError) as Promise<Value>;
    return #onUse in promise ? WatchedPromise.of(mapped, promise.#onUse) : mapped;
  }

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  override then<Value = T, Other = never>(
    onValue?: ((value: T) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    this.#onUse?.();
    return super.then(onValue, onError);
  }
}
