/** What `init` drafts for a program with the AWS SDK: values for its variables, and the buckets, queues and topics that they name. */
import { ACCOUNT_ID, DEFAULT_REGION } from '../../src/servers/aws/options.js';
import { quoted } from './literals.js';

const S3_CLIENTS = ['@aws-sdk/client-s3', 'aws-sdk', 'minio'];
const SQS_CLIENT = '@aws-sdk/client-sqs';
export const AWS_CLIENTS: readonly string[] = [...S3_CLIENTS, SQS_CLIENT, '@aws-sdk/client-sns'];

const WORDS = /(?:^|_)(?:AWS|S3|SQS|SNS|MINIO|R2|BUCKET)(?:_|$)|STORAGE_(?:END_?POINT|REGION|ACCESS|SECRET)|TOPIC_ARN$/;
/** Without the client of SQS, a queue is one of Redis. */
const WITH_QUEUES = new RegExp(`${WORDS.source}|(?:QUEUE|DLQ)_URL$`);
/** Every program gets these from `aws()`. */
export const PROVIDED = /^AWS_(?:ENDPOINT_URL|(?:DEFAULT_)?REGION|ACCESS_KEY_ID|SECRET_ACCESS_KEY)$/;

const KINDS = {
  buckets: /BUCKET(?:_NAME)?$|(?:^|_)BUCKET_(?!.*(?:URL|REGION|ENDPOINT|HOST|PREFIX|PATH|ACL|KEY|SECRET))\w+$/,
  queues: /(?:QUEUE|DLQ)(?:_NAME|_URL)?$|SQS_\w*(?<!ENDPOINT_)URL$/,
  topics: /TOPIC_ARN$/,
} as const;
type Kind = keyof typeof KINDS;

const BUCKET_IN_CODE = /\bBucket:\s*['"]([a-z\d][a-z\d.-]{1,61}[a-z\d])['"]/g;
const QUEUE_IN_CODE = /\bQueue(?:Name|Url):\s*['"](?:[^'"]*\/)?([\w-]+(?:\.fifo)?)['"]/g;

/** Matches the names of its variables. */
export const awsWordsOf = (packages: ReadonlySet<string>): RegExp => (packages.has(SQS_CLIENT) ? WITH_QUEUES : WORDS);

const kindOf = (variable: string): Kind | undefined => (Object.keys(KINDS) as Kind[]).find((kind) => KINDS[kind].test(variable));

/** `S3_UPLOADS_BUCKET_NAME` gives `uploads-bucket`. */
function resourceOf(variable: string): string {
  const words = variable.split('_').filter((word) => !/^(?:AWS|S3|SQS|SNS|URL|ARN|NAME|)$/.test(word));
  return words.join('-').toLowerCase() || 'queue';
}

export function awsValueOf(variable: string, host: string): string | undefined {
  const kind = kindOf(variable);
  if (kind === 'topics') return `arn:aws:sns:${DEFAULT_REGION}:${ACCOUNT_ID}:${resourceOf(variable)}`;
  if (kind !== undefined) return variable.endsWith('URL') ? `http://${host}/${ACCOUNT_ID}/${resourceOf(variable)}` : resourceOf(variable);
  // The client of MinIO takes a name and a port.
  if (/HOST(?:NAME)?$|^MINIO_END_?POINT$/.test(variable)) return host;
  if (/END_?POINT|UR[LI]$/.test(variable)) return `http://${host}`;
  if (variable.endsWith('PORT')) return '9000';
  if (variable.endsWith('REGION')) return DEFAULT_REGION;
  return /ACCESS_?KEY|SECRET|KEY_ID$/.test(variable) ? 'made-up-for-simulations' : undefined;
}

/**
 * The fields of the options of `aws()`.
 * @param env as drafted
 * @param code of the program
 */
export function awsOptionsOf(env: Readonly<Record<string, string>>, code = ''): readonly string[] {
  const inCode = (pattern: RegExp): readonly string[] => Array.from(code.matchAll(pattern), ([, name = '']) => name);
  const literals: Readonly<Record<Kind, readonly string[]>> = {
    buckets: inCode(BUCKET_IN_CODE),
    queues: inCode(QUEUE_IN_CODE),
    topics: [],
  };
  return (Object.keys(KINDS) as Kind[]).flatMap((kind) => {
    const variables = Object.keys(env).filter((name) => kindOf(name) === kind && env[name]?.endsWith(resourceOf(name)) === true);
    const names = new Set([...variables.map(resourceOf), ...literals[kind]]);
    return names.size === 0 ? [] : [`${kind}: [${[...names].map(quoted).join(', ')}]`];
  });
}
