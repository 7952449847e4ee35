/** The conditions of S3 that fauxqs ignores. A lock or a counter in S3 depends on them. */
import { createHash } from 'node:crypto';
import { type HttpRequest, queryOf } from '../../core/operations/request.js';
import type { Account } from './account.js';
import type { AwsError } from './errors.js';
import type { Attributes, StoredObject } from './fauxqs.js';
import type { AwsRequest } from './request.js';
import { objectOf, sourceOfCopy } from './settings.js';

const FAILED: AwsError = {
  status: 412,
  code: 'PreconditionFailed',
  message: 'At least one of the pre-conditions you specified did not hold',
};
const NOT_MODIFIED: AwsError = { status: 304, code: 'NotModified', message: 'Not Modified' };
const BAD_DIGEST: AwsError = { status: 400, code: 'BadDigest', message: 'The Content-MD5 you specified did not match what we received.' };
const RESPONSE_HEADER = /^response-(cache-control|content-(?:disposition|encoding|language|type)|expires)$/;

const matches = (tags: string, { etag }: StoredObject): boolean =>
  tags.split(',').some((tag) => ['*', etag.replaceAll('"', '')].includes(tag.trim().replaceAll('"', '')));

/** In the order of RFC 9110. @param unchanged the error if the client has this content already */
function failedOf(
  conditionOf: (name: string) => string | undefined,
  object: StoredObject | undefined,
  unchanged: AwsError,
): AwsError | undefined {
  if (object === undefined) return undefined;
  const match = conditionOf('if-match');
  const noneMatch = conditionOf('if-none-match');
  const modifiedMs = Date.parse(object.lastModified.toUTCString());
  const dateOf = (name: string): number => Date.parse(conditionOf(name) ?? '');
  if (match === undefined ? modifiedMs > dateOf('if-unmodified-since') : !matches(match, object)) return FAILED;
  return (noneMatch === undefined ? modifiedMs <= dateOf('if-modified-since') : matches(noneMatch, object)) ? unchanged : undefined;
}

/** The error of a request whose condition does not hold. */
export function failedConditionOf(asked: AwsRequest, request: HttpRequest, body: Buffer, account: Account): AwsError | undefined {
  const { headers } = request;
  const digest = headers.get('content-md5');
  // The body of a stream has its own framing.
  const isPlain = !headers.has('x-amz-decoded-content-length');
  if (digest !== undefined && isPlain && digest !== createHash('md5').update(body).digest('base64')) return BAD_DIGEST;
  if (asked.name === 'HeadObject') return failedOf((name) => headers.get(name), objectOf(asked, account), NOT_MODIFIED);
  if (asked.name === 'DeleteObject') return failedOf((name) => headers.get(name), objectOf(asked, account), FAILED);
  return failedOf((name) => headers.get(`x-amz-copy-source-${name}`), sourceOfCopy(request, account), FAILED);
}

/** The headers that a request chooses for its response, as a presigned URL does for a download. */
export const chosenHeadersOf = (request: HttpRequest): Attributes =>
  Object.fromEntries(
    [...queryOf(request)].flatMap(([parameter, value]) => {
      const name = RESPONSE_HEADER.exec(parameter)?.[1];
      return name === undefined ? [] : [[name, Buffer.from(value).toString('latin1')]];
    }),
  );
