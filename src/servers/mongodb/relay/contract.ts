/** What the relay of MongoDB offers to checks and to `races`, besides what every relay has. */
import type { Moment, Relay } from '../../lockstep/relay.js';

/** A collection or a view. Its BSON is packed. */
export interface Collection {
  readonly database: string;
  readonly name: string;
  /** One `Definition`. */
  readonly definition: string;
  /** In their natural order. */
  readonly documents: string;
}

export type Image = readonly Collection[];

/** A collection that lacks its documents if the previous call has returned the same ones. */
export type Changed = Omit<Collection, 'documents'> & Partial<Collection>;

export type DirectAnswer =
  /** `isRepeatable`: the same command gets this reply until something else is sent. */
  | { readonly kind: 'reply'; readonly reply: string; readonly isRepeatable: boolean }
  | { readonly kind: 'locked' }
  | { readonly kind: 'invalid'; readonly why: string };

export interface MongodbRelay extends Relay<Image> {
  /** Runs a command of a check, given as Extended JSON. @param database empty for the main one */
  direct(json: string, database: string, moment: Moment): Promise<DirectAnswer>;
  hasOpenTransaction(): Promise<boolean>;
  /** All collections, with their committed documents. */
  changes(): Promise<readonly Changed[]>;
  /** Puts back the documents of an image, or of the one that was last given. Collections and indexes that were added since then stay. */
  restore(image: Image | null): Promise<void>;
  /** Ends the transactions whose latest connection has closed, as their lifetime would. */
  abortOrphans(): Promise<void>;
  /** The next upsert that finds nothing inserts late enough for another one to find nothing too. */
  overlap(): Promise<void>;
}
