/** `aws()` as a store: each object is a fact, and so is each message that nothing has deleted. A message that was consumed shows by its effects. */
import { isObject } from '../../../core/values.js';
import { type Account, accounts } from '../../../servers/aws/account.js';
import type { Published, StoredMessage, StoredObject } from '../../../servers/aws/fauxqs.js';
import { messagesIn, shownMessage } from '../../../servers/aws/handle.js';
import { nameIn } from '../../../servers/aws/options.js';
import { RESOURCES } from '../../../servers/aws/request.js';
import { restoreAccount, type SavedAccount, saveAccount } from '../../../servers/aws/saved-data.js';
import { AWS } from '../../../servers/aws/server.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Operation } from '../../../wire/protocol.js';
import type { Access } from '../../access.js';
import type { Fact } from '../../facts.js';
import { partsOf, structured } from '../../sources.js';
import { contentOfBytes } from '../files.js';
import type { Store, StoreKind } from '../store.js';
import { awsProtocol, PREFIX, resourceSource } from './protocol.js';

interface S3Event {
  readonly eventName?: string;
  readonly s3?: { readonly object?: { readonly key?: string } };
}

/** Without what SNS and S3 add to a message, which is new in each. */
function contentOfMessage(body: string): unknown {
  const content = structured(body);
  if (!isObject(content)) return content;
  const { Type, Message, Subject, MessageAttributes, Records } = content as Readonly<Record<string, unknown>>;
  if (Type === 'Notification' && typeof Message === 'string')
    return {
      Message: contentOfMessage(Message),
      ...(Subject !== undefined && { Subject }),
      ...(isObject(MessageAttributes) && { MessageAttributes }),
    };
  const [event] = Array.isArray(Records) ? (Records as readonly (S3Event | null)[]) : [];
  return event?.s3?.object?.key === undefined ? content : { event: event.eventName, key: event.s3.object.key };
}

function messageFact(source: string, message: StoredMessage | Published, mayRepeat: boolean): Fact {
  const { body, attributes } = shownMessage(message);
  const value = { body: contentOfMessage(body), ...(Object.keys(attributes).length > 0 && { attributes }) };
  return [source, value as JsonValue, { isSent: true, mayRepeat }];
}

function objectFact(bucket: string, { key, body, metadata, tags }: StoredObject): Fact {
  const value = {
    path: partsOf(key),
    content: contentOfBytes(body),
    ...(Object.keys(metadata).length > 0 && { metadata }),
    ...(tags && { tags }),
  };
  return [resourceSource('bucket', bucket), value as JsonValue, { isSent: true }];
}

class AwsStore implements Store<SavedAccount> {
  readonly #account: Account;

  constructor(account: Account) {
    this.#account = account;
  }

  get collections(): readonly string[] {
    return Object.values(RESOURCES).flatMap((kind) => this.#account.namesOf(kind).map((name) => resourceSource(kind, name)));
  }

  accessOf({ collections }: Operation): Access {
    const writes = collections?.writes.flatMap((source) => [source, ...this.#subscribersOf(source)]);
    return { reads: new Set(collections?.reads), writes: new Set(writes) };
  }

  facts(): readonly Fact[] {
    const { stores, published } = this.#account;
    const objects = [...stores.s3Store.buckets].flatMap(([bucket, all]) => Array.from(all.values(), (one) => objectFact(bucket, one)));
    const queued = [...stores.sqsStore.allQueues()].flatMap((queue) =>
      messagesIn(queue).map((message) => messageFact(resourceSource('queue', queue.name), message, !queue.isFifo())),
    );
    const unheard = published.filter(({ topicName }) => this.#subscribersOf(resourceSource('topic', topicName)).length === 0);
    return [...objects, ...queued, ...unheard.map((message) => messageFact(resourceSource('topic', message.topicName), message, true))];
  }

  save(): SavedAccount {
    return saveAccount(this.#account);
  }

  restore(saved: SavedAccount): void {
    restoreAccount(this.#account, saved);
  }

  /** The queues that get the messages of a topic. */
  #subscribersOf(source: string): readonly string[] {
    const all = [...this.#account.stores.snsStore.subscriptions.values()];
    const own = all.filter(({ topicArn, protocol }) => protocol === 'sqs' && resourceSource('topic', nameIn(topicArn)) === source);
    return own.map(({ endpoint }) => resourceSource('queue', nameIn(endpoint)));
  }
}

const CONDITIONAL_WRITE = 'Write the object with IfMatch or IfNoneMatch, and read it again if S3 rejects that.';

export const awsKind: StoreKind = {
  name: AWS,
  item: 'entry',
  prefix: PREFIX,
  isMultiplexed: false,
  protocol: awsProtocol,
  isKeyValue: true,
  takesAnyConnections: true,
  remedies: {
    'lost update': CONDITIONAL_WRITE,
    'check then insert': CONDITIONAL_WRITE,
    'check then update': CONDITIONAL_WRITE,
    'unsafe recovery':
      'A message comes again if its consumer is interrupted before it deletes it. Store the id of the work in the same write as its effect, and skip work whose id is there.',
    'partial write': 'AWS has no transactions. Choose keys with which a retry completes the work, or let a job remove what is left.',
  },
  isOfMessages: (source) => !source.startsWith(resourceSource('bucket', '')),
  // Polls would fill the steps of a finding.
  isNamedIn: (text, source, method) => method !== 'ReceiveMessage' && text.includes(source.slice(source.lastIndexOf(' ') + 1)),
  open: (host) => new AwsStore(accounts.get(host) as Account),
};
