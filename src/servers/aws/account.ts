/** The data of one host of `aws()`, in the stores of fauxqs. It outlives the processes of that host. */
import { Attached } from '../../core/attached.js';
import type { HostHandle } from '../../core/hosts.js';
import { deliverWholeGroups } from './fifo.js';
import { fauxqs, type Published, type Stores } from './fauxqs.js';
import { listInOrder } from './listing.js';
import { ACCOUNT_ID, nameIn, type Resources } from './options.js';
import type { ResourceKind } from './request.js';

export class Account {
  readonly host: string;
  readonly region: string;
  readonly stores: Stores;
  /** Oldest first. */
  published: Published[] = [];
  /** Each is called when a queue may have changed. */
  readonly watchers = new Set<() => void>();

  constructor(host: string, resources: Resources) {
    const { SqsStore, SnsStore, S3Store, S3NotificationDispatcher } = fauxqs();
    this.host = host;
    this.region = resources.region;
    this.stores = { sqsStore: new SqsStore(), snsStore: new SnsStore(), s3Store: new S3Store() };
    const { sqsStore, snsStore, s3Store } = this.stores;
    s3Store.notificationDispatcher = new S3NotificationDispatcher(sqsStore, snsStore, this.region);
    snsStore.spy = { addMessage: (message) => void (message.status === 'published' && this.published.push(message)) };
    listInOrder(s3Store);
    this.#adaptQueues();
    this.#create(resources);
  }

  queueUrl(name: string): string {
    return `http://${this.host}/${ACCOUNT_ID}/${name}`;
  }

  arnOf(service: 'sqs' | 'sns', name: string): string {
    return `arn:aws:${service}:${this.region}:${ACCOUNT_ID}:${name}`;
  }

  namesOf(kind: ResourceKind): readonly string[] {
    const { s3Store, sqsStore, snsStore } = this.stores;
    if (kind === 'bucket') return [...s3Store.buckets.keys()];
    return Array.from<{ readonly name: string }, string>(
      kind === 'queue' ? sqsStore.allQueues() : snsStore.topics.values(),
      ({ name }) => name,
    );
  }

  changed(): void {
    for (const watcher of this.watchers) watcher();
  }

  #adaptQueues(): void {
    const { sqsStore } = this.stores;
    const createQueue = sqsStore.createQueue.bind(sqsStore);
    // The configuration of a program may have the region and the account of production.
    const named = (address: string): ReturnType<typeof sqsStore.getQueue> => sqsStore.getQueueByName(nameIn(address));
    Object.assign(sqsStore, {
      host: undefined,
      // Only a fault changes the order.
      random: () => 0,
      getQueue: named,
      getQueueByArn: named,
      createQueue: (...given: Parameters<typeof createQueue>) => deliverWholeGroups(createQueue(...given)),
    });
  }

  #create({ buckets, queues, topics, subscriptions }: Resources): void {
    const { sqsStore, snsStore, s3Store } = this.stores;
    for (const { name, attributes } of queues) sqsStore.createQueue(name, this.queueUrl(name), this.arnOf('sqs', name), attributes);
    for (const { name, attributes } of topics) snsStore.createTopic(name, { ...attributes }, undefined, this.region);
    for (const { topic, queue, attributes } of subscriptions)
      snsStore.subscribe(this.arnOf('sns', topic), 'sqs', this.arnOf('sqs', queue), { ...attributes });
    for (const { name, notifies } of buckets) {
      s3Store.createBucket(name);
      if (notifies === undefined) continue;
      const queueConfigurations = [{ id: notifies, arn: this.arnOf('sqs', notifies), events: ['s3:ObjectCreated:*'], filterRules: [] }];
      s3Store.restoreBucketNotificationConfiguration(name, JSON.stringify({ queueConfigurations, topicConfigurations: [] }));
    }
  }
}

/** Of each host of `aws()`. */
export const accounts = new Attached<HostHandle<unknown>, Account>();
