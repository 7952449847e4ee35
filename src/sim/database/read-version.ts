/** The read version of one attempt. The first read asks the cluster for it, and requests wait until it has arrived. */
import type { DatabaseError, Micros } from '../../core/ports.js';
import type { LazyError } from './codes.js';
import { ReadVersionRequest, type VersionedRequest } from './requests.js';
import type { Requester } from './request.js';

/** The callbacks of a promise. */
interface Waiter {
  readonly resolve: (version: number) => void;
  readonly reject: (error: DatabaseError) => void;
}

export class ReadVersion {
  /** Undefined until it is known. */
  value: number | undefined;
  /** When it arrived. */
  at: Micros = 0;
  readonly #attempt: Requester;
  #failure: DatabaseError | undefined;
  #asked = false;
  #waiters: Waiter[] | undefined;
  #requests: VersionedRequest[] | undefined;

  constructor(attempt: Requester) {
    this.#attempt = attempt;
  }

  /** Whether it is known or on its way. */
  get decided(): boolean {
    return this.value !== undefined || this.#asked;
  }

  get(): Promise<number> {
    if (this.value !== undefined) return Promise.resolve(this.value);
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#ask();
    return new Promise((resolve, reject) => {
      this.#waiters ??= [];
      this.#waiters.push({ resolve, reject });
    });
  }

  /** Sends the request as soon as the version is known. */
  send(request: VersionedRequest): void {
    if (this.value !== undefined) return request.ready(this.value);
    if (this.#failure !== undefined) return request.abort(this.#failure);
    this.#requests ??= [];
    this.#requests.push(request);
    this.#ask();
  }

  arrived(version: number): void {
    this.value = version;
    this.at = this.#attempt.database.host.now();
    const [waiters, requests] = this.#takeWaiting();
    if (requests !== undefined) for (const request of requests) request.ready(version);
    if (waiters !== undefined) for (const { resolve } of waiters) resolve(version);
  }

  failed(error: DatabaseError): void {
    this.#failure = error;
    const [waiters, requests] = this.#takeWaiting();
    if (requests !== undefined) for (const request of requests) request.abort(error);
    if (waiters !== undefined) for (const { reject } of waiters) reject(error);
  }

  /** The attempt has ended. */
  abandon(ending: LazyError): void {
    if (this.value === undefined && this.#asked) this.failed(ending.error);
  }

  #ask(): void {
    if (this.#asked) return;
    this.#asked = true;
    new ReadVersionRequest(this.#attempt, this).send();
  }

  #takeWaiting(): readonly [waiters: Waiter[] | undefined, requests: VersionedRequest[] | undefined] {
    const waiting = [this.#waiters, this.#requests] as const;
    this.#waiters = undefined;
    this.#requests = undefined;
    return waiting;
  }
}
