/**
 * Loads fauxqs, and types the parts of it that `aws()` uses. It takes stores as an option but does not export their classes, so only releases
 * with which this was tested are accepted.
 */
import { readFileSync } from 'node:fs';
import type http from 'node:http';
import { createRequire, findPackageJSON } from 'node:module';
import { dirname, join } from 'node:path';
import { UsageError } from '../../core/usage-error.js';
import { loading } from '../../sim/guard/gate.js';

export const FAUXQS = 'fauxqs';
export const INSTALL_FAUXQS = `npm install --save-dev --save-exact ${FAUXQS}@2.8.0`;
const TESTED = /^2\.8\./;

export type Attributes = Readonly<Record<string, string>>;
export type MessageAttributes = Readonly<Record<string, { readonly StringValue?: string; readonly BinaryValue?: string }>>;

export interface StoredMessage {
  readonly messageId: string;
  readonly body: string;
  readonly messageAttributes: MessageAttributes;
  readonly approximateReceiveCount: number;
  readonly messageGroupId?: string | undefined;
  readonly sequenceNumber?: string | undefined;
  /** In `Date.now()`. */
  delayUntil?: number | undefined;
}

interface InFlight {
  readonly message: StoredMessage;
  readonly visibilityDeadline: number;
}

export interface Queue {
  readonly name: string;
  readonly url: string;
  readonly arn: string;
  readonly attributes: Attributes;
  /** These two are of a standard queue. */
  messages: StoredMessage[];
  readonly delayedMessages: StoredMessage[];
  /** By the receipt handle. */
  readonly inflightMessages: ReadonlyMap<string, InFlight>;
  /** By the group: the messages that wait, and how many are in flight. */
  readonly fifoMessages: ReadonlyMap<string, StoredMessage[]>;
  readonly fifoLockedGroups: Map<string, number>;
  readonly deduplicationCache: { keys(): Iterable<string>; get(id: string): unknown; set(id: string, sent: unknown): void };
  isFifo(): boolean;
  hasAvailableFifoMessages(): boolean;
  /** Makes the messages ready whose delay or visibility timeout has ended. */
  processTimers(): void;
  dequeue(count: number, ...rest: readonly unknown[]): { readonly ReceiptHandle: string }[];
  inspectMessages(): { readonly ready: StoredMessage[]; readonly delayed: StoredMessage[]; readonly inflight: InFlight[] };
}

export interface SqsStore {
  /** Without it, the URL of a queue has the host of the request. */
  host: string | undefined;
  /** Chooses the next message of a standard queue. */
  random: () => number;
  createQueue(name: string, url: string, arn: string, attributes?: Attributes): Queue;
  getQueue(url: string): Queue | undefined;
  getQueueByArn(arn: string): Queue | undefined;
  getQueueByName(name: string): Queue | undefined;
  allQueues(): Iterable<Queue>;
  purgeAll(): void;
}

export interface Published {
  readonly topicName: string;
  readonly messageId: string;
  readonly body: string;
  readonly messageAttributes: MessageAttributes;
  readonly status: string;
}

export interface SnsStore {
  readonly topics: ReadonlyMap<string, { readonly name: string }>;
  readonly subscriptions: ReadonlyMap<string, { readonly topicArn: string; readonly protocol: string; readonly endpoint: string }>;
  spy?: { addMessage(message: Published): void };
  createTopic(name: string, attributes: Attributes, tags: undefined, region: string): unknown;
  subscribe(topicArn: string, protocol: string, endpoint: string, attributes: Attributes): unknown;
}

export interface StoredObject {
  readonly key: string;
  readonly body: Buffer;
  readonly contentType: string;
  readonly metadata: Attributes;
  readonly etag: string;
  readonly lastModified: Date;
  /** Added here: the XML inside its `TagSet`. */
  tags?: string | undefined;
}

export interface ListOptions {
  readonly prefix?: string;
  readonly delimiter?: string;
  readonly maxKeys?: number;
  readonly marker?: string;
  readonly startAfter?: string;
}

export interface Listing {
  readonly objects: readonly StoredObject[];
  readonly commonPrefixes: readonly string[];
  readonly isTruncated: boolean;
}

export interface S3Store {
  listObjects(bucket: string, options?: ListOptions): Listing;
  readonly buckets: ReadonlyMap<string, ReadonlyMap<string, StoredObject>>;
  createBucket(name: string): void;
  putObject(bucket: string, key: string, body: Buffer, contentType?: string): unknown;
  restoreBucketNotificationConfiguration(bucket: string, json: string): void;
  notificationDispatcher?: unknown;
}

export interface Stores {
  readonly sqsStore: SqsStore;
  readonly snsStore: SnsStore;
  readonly s3Store: S3Store;
}

/** Of Fastify, whose types are not installed everywhere. */
export interface AppRequest {
  readonly raw: http.IncomingMessage;
  body: unknown;
}

export interface AppReply {
  readonly statusCode: number;
  status(code: number): AppReply;
  headers(headers: Attributes): AppReply;
  send(body: string): AppReply;
}

export interface App {
  removeAllContentTypeParsers(): void;
  addContentTypeParser(type: string, parse: (request: AppRequest, body: http.IncomingMessage) => Promise<Buffer>): void;
  addHook(name: 'preHandler', hook: (request: AppRequest, reply: AppReply) => Promise<AppReply | undefined>): void;
  addHook(name: 'onSend', hook: (request: AppRequest, reply: AppReply, payload: unknown) => Promise<unknown>): void;
  ready(): Promise<unknown>;
  routing(request: http.IncomingMessage, response: http.ServerResponse): void;
}

export interface Fauxqs {
  readonly SqsStore: new () => SqsStore;
  readonly SnsStore: new () => SnsStore;
  readonly S3Store: new () => S3Store;
  readonly S3NotificationDispatcher: new (sqs: SqsStore, sns: SnsStore, region: string) => unknown;
  buildApp(options: { readonly logger: false; readonly defaultRegion: string; readonly stores: Stores }): App;
  /** The operation SendMessage. */
  sendMessage(input: object, store: SqsStore): unknown;
}

const MODULES = ['app', 'sqs/sqsStore', 'sns/snsStore', 's3/s3Store', 's3/notifications', 'sqs/actions/sendMessage'];

function manifestPath(): string | undefined {
  try {
    return findPackageJSON(FAUXQS, import.meta.url);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND') return undefined;
    throw error;
  }
}

function load(): Fauxqs {
  const manifest = manifestPath();
  if (manifest === undefined) throw new UsageError(`aws() needs the package ${FAUXQS}, which is not installed: ${INSTALL_FAUXQS}`);
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version: string };
  if (!TESTED.test(version)) throw new UsageError(`aws() does not work with ${FAUXQS} ${version}: ${INSTALL_FAUXQS}`);
  const require = createRequire(manifest);
  return Object.assign({}, ...MODULES.map((name) => require(join(dirname(manifest), 'dist', `${name}.js`)) as object)) as Fauxqs;
}

let loaded: Fauxqs | undefined;

/** Throws UsageError unless a tested release is installed. */
export const fauxqs = (): Fauxqs => (loaded ??= loading(load));
