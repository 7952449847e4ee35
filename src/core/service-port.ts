/** The port to outside services. */
import type { Bytes, Micros } from './units.js';

/** A request to a peer outside the cluster: a language model, an MCP tool server, an HTTP API. */
export interface ServiceRequest {
  /** The peer: `model`, `tools`, `http`, or a name that the program defines. */
  readonly service: string;
  readonly operation: string;
  readonly body: Bytes;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMicros: Micros;
  /** Limit on the length of the response body. A longer one fails with `too-large`. */
  readonly responseBytesMax: number;
}

export interface ServiceResponse {
  /** As in HTTP: 200, 429, 500 and so on. */
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
}

export type ServiceErrorCode = 'timeout' | 'refused' | 'reset' | 'truncated' | 'too-large';

/**
 * A request without a complete response. Except for `refused`, it is unknown whether the peer acted on it.
 * @example
 * const mayHaveActed = error instanceof ServiceError && error.code !== 'refused';
 */
export class ServiceError extends Error {
  override readonly name = 'ServiceError';
  constructor(
    readonly code: ServiceErrorCode,
    message: string,
  ) {
    super(message);
  }
}

export interface Services {
  call(request: ServiceRequest): Promise<ServiceResponse>;
  /** Whether a service of this name is configured. Without this method, all are taken to be. */
  has?(service: string): boolean;
}
