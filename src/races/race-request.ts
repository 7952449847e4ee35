/** Requests and responses, as a description and its rules see them. */

export type RaceHeaders = Readonly<Record<string, string>>;

/** A body other than a string, bytes, a `Blob`, `FormData` or `URLSearchParams` is sent as JSON. */
export type RaceRequest = readonly [method: string, path: string, body?: unknown, headers?: RaceHeaders];

export interface RaceResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Parsed if it is JSON or URL-encoded, else a string. */
  // oxlint-disable-next-line typescript/no-explicit-any -- as `Response.json()`, so that a setup can read it without casts
  readonly body: any;
}
