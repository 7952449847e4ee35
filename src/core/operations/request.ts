/** What the readers of operations take and give. */

export interface HttpRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  /** With names in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** May be only its beginning. */
  readonly body: string;
}

export interface RequestOperation {
  /** As its protocol spells it, such as `SendMessage`. */
  readonly name: string;
  /** Whether its protocol says that it changes no data. */
  readonly isRead: boolean;
}

export const queryOf = ({ path }: Pick<HttpRequest, 'path'>): URLSearchParams => new URLSearchParams(/\?(.*)/s.exec(path)?.[1]);
