/** What a test can do with the host of `aws()`. It needs no network, and no fault acts on it. */
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import type { Account } from './account.js';
import { fauxqs, type MessageAttributes, type Published, type Queue, type StoredMessage, type StoredObject } from './fauxqs.js';
import type { ResourceKind } from './request.js';

/** An object in a bucket of `aws()`. */
export interface AwsObject {
  readonly key: string;
  readonly body: Buffer;
  readonly contentType: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** A message in a queue or a topic of `aws()`. */
export interface AwsMessage {
  readonly id: string;
  readonly body: string;
  /** The values of its message attributes. Binary ones are in Base64. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** What the host of `aws()` has besides the usual methods. They throw UsageError for a bucket, a queue or a topic that does not exist. */
export interface AwsMethods {
  /** For a client of the SDK in the test or in a host function, as in `new S3Client(cloud.clientConfig)`. */
  readonly clientConfig: {
    readonly endpoint: string;
    readonly region: string;
    readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
  };
  /** Sorted by key. */
  objects(bucket: string): readonly AwsObject[];
  /** Those that have not been deleted, including those that are in flight or delayed. */
  messages(queue: string): readonly AwsMessage[];
  /** All that were published, oldest first. */
  published(topic: string): readonly AwsMessage[];
  /** Stores an object. */
  put(bucket: string, key: string, body: string | Uint8Array, contentType?: string): void;
  /** Sends a message. `fields` are further ones of `SendMessage`, such as `MessageGroupId`. */
  send(queue: string, body: string, fields?: Readonly<Record<string, unknown>>): void;
  /** Such as `http://aws/000000000000/jobs`. The queue need not exist yet. */
  queueUrl(queue: string): string;
  /** Such as `arn:aws:sns:us-east-1:000000000000:orders`. The topic need not exist yet. */
  topicArn(topic: string): string;
}

const CREDENTIALS = { accessKeyId: 'SIMULATEDACCESSKEYID', secretAccessKey: 'made-up-for-the-simulated-aws' } as const;

/** The defaults of the SDK. Without them, it looks for each in the variables and the files of the real machine. */
const CLIENT_DEFAULTS = {
  authSchemePreference: [],
  defaultsMode: 'legacy',
  disableClockSkewCorrection: false,
  disableS3ExpressSessionAuth: false,
  maxAttempts: 3,
  requestChecksumCalculation: 'WHEN_SUPPORTED',
  responseChecksumValidation: 'WHEN_SUPPORTED',
  retryMode: 'standard',
  sigv4aSigningRegionSet: [],
  useArnRegion: false,
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  userAgentAppId: '',
} as const;

export const clientConfigOf = ({ host, region }: Pick<Account, 'host' | 'region'>): AwsMethods['clientConfig'] => ({
  ...CLIENT_DEFAULTS,
  endpoint: `http://${host}`,
  region,
  // The SDK adds fields to them.
  credentials: { ...CREDENTIALS },
});

const valuesOf = (attributes: MessageAttributes): AwsMessage['attributes'] =>
  Object.fromEntries(Object.entries(attributes).map(([name, { StringValue, BinaryValue }]) => [name, StringValue ?? BinaryValue ?? '']));

export const shownMessage = ({ messageId, body, messageAttributes }: StoredMessage | Published): AwsMessage => ({
  id: messageId,
  body,
  attributes: valuesOf(messageAttributes),
});

export function messagesIn(queue: Queue): readonly StoredMessage[] {
  const { inflight, ready, delayed } = queue.inspectMessages();
  return [...inflight.map(({ message }) => message), ...ready, ...delayed];
}

const shownObject = ({ key, body, contentType, metadata }: StoredObject): AwsObject => ({
  key,
  body: Buffer.from(body),
  contentType,
  metadata: { ...metadata },
});

export function awsMethods(account: Account): AwsMethods {
  const { sqsStore, s3Store } = account.stores;
  const missing = (kind: ResourceKind, name: string): never => {
    const all = account.namesOf(kind);
    const others = all.length === 0 ? '' : `; it has ${all.join(', ')}`;
    throw new UsageError(
      `the host '${account.host}' has no ${kind} '${name}'${others}. Add it to aws({ ${kind}s }), or wait until a program has created it`,
    );
  };
  const bucketNamed = (name: string): ReadonlyMap<string, StoredObject> => s3Store.buckets.get(name) ?? missing('bucket', name);
  const queueNamed = (name: string): Queue => sqsStore.getQueue(name) ?? missing('queue', name);

  return {
    clientConfig: clientConfigOf(account),
    objects: (bucket) => Array.from(bucketNamed(bucket).values(), shownObject).sort((a, b) => (a.key < b.key ? -1 : 1)),
    messages: (queue) => messagesIn(queueNamed(queue)).map(shownMessage),
    published(topic) {
      if (!account.namesOf('topic').includes(topic)) missing('topic', topic);
      return account.published.filter(({ topicName }) => topicName === topic).map(shownMessage);
    },
    put(bucket, key, body, contentType) {
      bucketNamed(bucket);
      if (typeof key !== 'string' || key === '' || !(typeof body === 'string' || body instanceof Uint8Array))
        throw new UsageError(`put() needs a key, and a string or bytes as the body, as in put('${bucket}', 'a.txt', 'text')`);
      s3Store.putObject(bucket, key, Buffer.from(body), contentType);
      account.changed();
    },
    send(queue, body, fields) {
      const { url } = queueNamed(queue);
      if (typeof body !== 'string') throw new UsageError(`send() needs a string as the body, as in send('${queue}', JSON.stringify(job))`);
      try {
        fauxqs().sendMessage({ ...fields, QueueUrl: url, MessageBody: body }, sqsStore);
      } catch (error) {
        throw new UsageError(`the queue '${queue}' rejects the message of send(): ${messageOf(error)}`);
      }
      account.changed();
    },
    queueUrl: (queue) => account.queueUrl(queue),
    topicArn: (topic) => account.arnOf('sns', topic),
  };
}
