/** The options of `aws()`, and their checks. */
import { checkOptions, type OptionNames } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Attributes } from './fauxqs.js';

/** The options of `aws()`. Programs can also create all of this themselves. */
export interface AwsOptions {
  /** `notifies` names a queue that gets an event for each new object. */
  readonly buckets?: readonly (string | { readonly name: string; readonly notifies?: string })[];
  /** A name that ends in `.fifo` makes a FIFO queue. `attributes` are those of `CreateQueue`, and a name can stand for an ARN. */
  readonly queues?: readonly (string | { readonly name: string; readonly attributes?: Readonly<Record<string, JsonValue>> })[];
  /** `attributes` are those of `CreateTopic`. */
  readonly topics?: readonly (string | { readonly name: string; readonly attributes?: Readonly<Record<string, JsonValue>> })[];
  /** Each lets a queue get the messages of a topic. `attributes` are those of `Subscribe`, such as `RawMessageDelivery`. */
  readonly subscriptions?: readonly {
    readonly topic: string;
    readonly queue: string;
    readonly attributes?: Readonly<Record<string, JsonValue>>;
  }[];
  /** `us-east-1` by default. */
  readonly region?: string;
}

interface Named {
  readonly name: string;
  readonly attributes: Attributes;
}

/** The options in one form, and with attributes as AWS takes them. */
export interface Resources {
  readonly region: string;
  readonly buckets: readonly { readonly name: string; readonly notifies?: string | undefined }[];
  readonly queues: readonly Named[];
  readonly topics: readonly Named[];
  readonly subscriptions: readonly { readonly topic: string; readonly queue: string; readonly attributes: Attributes }[];
}

type List = Exclude<keyof AwsOptions, 'region'>;
type Entry = Readonly<Record<string, unknown>>;

/** That of fauxqs. */
export const ACCOUNT_ID = '000000000000';
export const DEFAULT_REGION = 'us-east-1';

const OPTIONS: OptionNames<AwsOptions> = { buckets: true, queues: true, topics: true, subscriptions: true, region: true };
const REGION = /^[a-z]+(?:-[a-z\d]+)*$/;
const BUCKET_NAME = /^(?!.*(?:\.\.|\.-|-\.))(?![\d.]+$)[a-z\d][a-z\d.-]{1,61}[a-z\d]$/;
const NAME = /^[\w-]{1,256}(?:\.fifo)?$/;

/** Those that have an effect here, or none on a program. A misspelled one would silently have none. */
const ATTRIBUTES: Readonly<Record<Exclude<List, 'buckets'>, string>> = {
  queues: `VisibilityTimeout DelaySeconds ReceiveMessageWaitTimeSeconds MaximumMessageSize MessageRetentionPeriod RedrivePolicy RedriveAllowPolicy
    FifoQueue ContentBasedDeduplication DeduplicationScope FifoThroughputLimit Policy KmsMasterKeyId SqsManagedSseEnabled`,
  topics: 'FifoTopic ContentBasedDeduplication DisplayName Policy KmsMasterKeyId',
  subscriptions: 'RawMessageDelivery FilterPolicy FilterPolicyScope RedrivePolicy',
};
const WHOLE_NUMBER = /(?:Timeout|Seconds|Size|Period)$/;

function reject(text: string): never {
  throw new UsageError(`aws(): ${text}`);
}

const known = (names: readonly string[]): Readonly<Record<string, true>> => Object.fromEntries(names.map((name) => [name, true]));

/** The last part of a URL or an ARN. */
export const nameIn = (address: string): string => address.replace(/\/+$/, '').replace(/^.*[:/]/s, '');

function entriesOf(options: AwsOptions, list: List, fields: readonly string[]): readonly Entry[] {
  const given: unknown = options[list] ?? [];
  if (!Array.isArray(given)) reject(`${list} must be an array, not ${JSON.stringify(given)}`);
  return (given as readonly unknown[]).map((one) => {
    const entry = typeof one === 'string' && fields.includes('name') ? { name: one } : one;
    if (!isObject(entry)) reject(`an entry of ${list} must be an object with ${fields.join(', ')}, not ${JSON.stringify(one)}`);
    checkOptions(`an entry of ${list} in aws()`, entry, known(fields));
    return entry as Entry;
  });
}

function nameOf({ name }: Entry, list: List): string {
  if (typeof name === 'string' && (list === 'buckets' ? BUCKET_NAME : NAME).test(name)) return name;
  const rule = list === 'buckets' ? "3 to 63 lower-case letters, digits, '.' and '-'" : "letters, digits, '_' and '-', and no URL or ARN";
  return reject(`AWS does not allow the name ${JSON.stringify(name)} in ${list}; use ${rule}`);
}

function attributesOf({ attributes = {} }: Entry, list: keyof typeof ATTRIBUTES): Attributes {
  if (!isObject(attributes)) reject(`attributes in ${list} must be an object, not ${JSON.stringify(attributes)}`);
  checkOptions(`the attributes of ${list} in aws()`, attributes, known(ATTRIBUTES[list].split(/\s+/)));
  const all = Object.entries(attributes).map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)] as const);
  const wrong = all.find(([name, value]) => WHOLE_NUMBER.test(name) && !/^\d+$/.test(value));
  if (wrong !== undefined) reject(`${wrong[0]} must be a whole number, not ${wrong[1]}`);
  return Object.fromEntries(all);
}

function namedIn(options: AwsOptions, list: 'queues' | 'topics', fifoAttribute: string): readonly Named[] {
  return entriesOf(options, list, ['name', 'attributes']).map((entry) => {
    const name = nameOf(entry, list);
    return { name, attributes: { ...(name.endsWith('.fifo') && { [fifoAttribute]: 'true' }), ...attributesOf(entry, list) } };
  });
}

function among(all: readonly Named[], list: List, name: unknown, user: string): string {
  return all.find((one) => one.name === name)?.name ?? reject(`${user} names ${JSON.stringify(name)}; add that to ${list}`);
}

function checkRedrive({ name, attributes: { RedrivePolicy: policy } }: Named, queues: readonly Named[]): void {
  if (policy === undefined) return;
  const target = /"deadLetterTargetArn"\s*:\s*"([^"]+)"/.exec(policy)?.[1];
  if (target === undefined || !/"maxReceiveCount"\s*:\s*"?[1-9]/.test(policy))
    reject(`the RedrivePolicy of '${name}' must look like { deadLetterTargetArn: 'failed', maxReceiveCount: 5 }, not ${policy}`);
  among(queues, 'queues', nameIn(target), `the RedrivePolicy of '${name}'`);
}

/** Throws UsageError. */
export function resourcesOf(options: AwsOptions): Resources {
  checkOptions('aws()', options, OPTIONS);
  const { region = DEFAULT_REGION } = options;
  if (typeof region !== 'string' || !REGION.test(region)) reject(`region must look like 'eu-west-1', not ${JSON.stringify(region)}`);
  const queues = namedIn(options, 'queues', 'FifoQueue');
  const topics = namedIn(options, 'topics', 'FifoTopic');
  for (const queue of queues) checkRedrive(queue, queues);
  const buckets = entriesOf(options, 'buckets', ['name', 'notifies']).map((entry) => ({
    name: nameOf(entry, 'buckets'),
    notifies: entry['notifies'] === undefined ? undefined : among(queues, 'queues', entry['notifies'], 'notifies'),
  }));
  const subscriptions = entriesOf(options, 'subscriptions', ['topic', 'queue', 'attributes']).map((entry) => ({
    topic: among(topics, 'topics', entry['topic'], 'a subscription'),
    queue: among(queues, 'queues', entry['queue'], 'a subscription'),
    attributes: attributesOf(entry, 'subscriptions'),
  }));
  return { region, buckets, queues, topics, subscriptions };
}
