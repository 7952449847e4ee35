/** The requests that a program sends to `aws()`. Each is one operation, named like `PutObject uploads/photos/`. */
import { NAMING_BYTES_MAX, requestBegunBy } from '../../../core/operations/request-operation.js';
import { type AwsRequest, awsRequestOf } from '../../../servers/aws/request.js';
import { AWS } from '../../../servers/aws/server.js';
import { requestLineOf } from '../../../wire/http.js';
import type { Operation, Protocol, Verb } from '../../../wire/protocol.js';
import { patternOf } from '../../sources.js';

export const PREFIX = 'aws ';
export const bucketSource = (name: string): string => `${PREFIX}bucket ${name}`;
export const queueSource = (name: string): string => `${PREFIX}queue ${name}`;
export const topicSource = (name: string): string => `${PREFIX}topic ${name}`;

const SOURCES: Readonly<Record<string, (name: string) => string>> = { s3: bucketSource, sqs: queueSource, sns: topicSource };

function verbOf({ name, isRead }: AwsRequest): Verb {
  if (isRead) return 'read';
  if (/^(?:Send|Publish|Create)/.test(name)) return 'insert';
  return /^(?:Delete|Purge|Abort)/.test(name) ? 'delete' : 'update';
}

function operationOf(request: AwsRequest): Operation {
  const { service, name, resource, key, isRead } = request;
  // The rest of a key is often a name that a user has chosen.
  const directory = /^[^/]*\//.exec(key)?.[0];
  const text = `${name} ${resource}${directory === undefined ? '' : `/${patternOf(directory)}`}`.trimEnd();
  const source = resource === '' ? undefined : SOURCES[service]?.(resource);
  const keys = source === undefined ? [] : [source];
  return { protocol: AWS, text, signature: text, verb: verbOf(request), keys, isWrite: !isRead, isStep: true };
}

export const awsProtocol: Protocol = (peer) => ({
  sent(bytes) {
    const start = bytes.toString('latin1', 0, NAMING_BYTES_MAX);
    const request = requestLineOf(start) && requestBegunBy(start);
    return request === undefined ? [] : [operationOf(awsRequestOf(request, peer))];
  },
});
