/** The requests that a program sends to `aws()`. Each is one operation, named like `PutObject uploads/photos/`. */
import { NAMING_BYTES_MAX, requestBegunBy } from '../../../core/operations/request-operation.js';
import { type AwsRequest, awsRequestOf, RESOURCES, type ResourceKind } from '../../../servers/aws/request.js';
import { AWS } from '../../../servers/aws/server.js';
import { requestLineOf } from '../../../wire/http.js';
import type { Operation, Protocol, Verb } from '../../../wire/protocol.js';
import { patternOf } from '../../sources.js';

export const PREFIX = 'aws ';
export const resourceSource = (kind: ResourceKind, name: string): string => `${PREFIX}${kind} ${name}`;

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
  const kind = RESOURCES[service];
  const reads = kind === undefined || resource === '' ? [] : [resourceSource(kind, resource)];
  const collections = { database: service, reads, writes: isRead ? [] : reads };
  return { protocol: AWS, text, signature: text, verb: verbOf(request), keys: [], collections, isWrite: !isRead, isStep: true };
}

export const awsProtocol: Protocol = (peer) => ({
  sent(bytes) {
    const start = bytes.toString('latin1', 0, NAMING_BYTES_MAX);
    const request = requestLineOf(start) && requestBegunBy(start);
    return request === undefined ? [] : [operationOf(awsRequestOf(request, peer))];
  },
});
