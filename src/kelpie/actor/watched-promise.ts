/** A promise that reports when code awaits it or gives it a handler. `await` calls `then` of a subclass, unlike that of a plain promise. */
export class WatchedPromise<T> extends Promise<T> {
  onUse: (() => void) | undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  override then<Value = T, Other = never>(
    onValue?: ((value: T) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    this.onUse?.();
    return super.then(onValue, onError);
  }
}
