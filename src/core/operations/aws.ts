/** The protocols of AWS (https://smithy.io/2.0/aws/protocols/): JSON names an operation in a header, Query in a field, and S3 by its resource. */
import { type HttpRequest, queryOf, type RequestOperation } from './request.js';
import { isSignedForS3, s3OperationNameOf } from './s3.js';

/** AWS names its operations by these verbs. A received message is only hidden for a while. */
const READS = /^(?:(?:Batch|Transact)?Get|List|Describe|Head|Receive)(?:[A-Z]|$)|^(?:Query|Scan)$/;
const API_VERSION = /^\d{4}-\d\d-\d\d$/;

export const awsOperationNamed = (name: string): RequestOperation => ({ name, isRead: READS.test(name) });

/** The fields of a request in the Query protocol. */
export const queryFieldsOf = (request: HttpRequest): URLSearchParams =>
  request.headers.get('content-type')?.includes('x-www-form-urlencoded') === true ? new URLSearchParams(request.body) : queryOf(request);

/** In the protocols JSON and Query. */
export function awsActionOf(request: HttpRequest): string | undefined {
  const target = request.headers.get('x-amz-target');
  if (target !== undefined) return /\w+$/.exec(target)?.[0];
  if (!request.body.includes('Action=') && !request.path.includes('Action=')) return undefined;
  const fields = queryFieldsOf(request);
  // The version may come after the beginning of a long body.
  const isOfAws = API_VERSION.test(fields.get('Version') ?? '') || request.headers.has('x-amz-date');
  return (isOfAws && fields.get('Action')) || undefined;
}

export function awsOperationOf(request: HttpRequest): RequestOperation | undefined {
  const name = isSignedForS3(request) ? s3OperationNameOf(request) : awsActionOf(request);
  return name === undefined ? undefined : awsOperationNamed(name);
}
