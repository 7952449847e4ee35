/** What a request to `aws()` asks for. The server and `races` both read it here. */
import { awsActionOf, awsOperationNamed, queryFieldsOf } from '../../core/operations/aws.js';
import { type HttpRequest, queryOf, type RequestOperation } from '../../core/operations/request.js';
import { s3RequestOf } from '../../core/operations/s3.js';
import { nameIn } from './options.js';

export interface AwsRequest extends RequestOperation {
  /** As in a signature, such as `s3` or `dynamodb`. */
  readonly service: string;
  /** The name of its bucket, queue or topic. Empty if it has none. */
  readonly resource: string;
  /** Of an object, as in the path. */
  readonly key: string;
}

export type ResourceKind = 'bucket' | 'queue' | 'topic';

/** By the service. */
export const RESOURCES: Readonly<Record<string, ResourceKind>> = { s3: 'bucket', sqs: 'queue', sns: 'topic' };

const SCOPE = /\/([\w-]+)\/aws4_request/;
const QUEUE_FIELD = /"Queue(?:Url|Name)"\s*:\s*"([^"]*)"/;

/** A browser or `fetch` may send a request without a signature. */
export function serviceOf(request: Omit<HttpRequest, 'body'>): string {
  const { headers, method, path } = request;
  const signed = SCOPE.exec(headers.get('authorization') ?? queryOf(request).get('X-Amz-Credential') ?? '')?.[1];
  const target = /^(?:Amazon)?([a-z]+)/i.exec(headers.get('x-amz-target') ?? '')?.[1]?.toLowerCase();
  const isForm = method === 'POST' && path === '/' && headers.get('content-type')?.includes('x-www-form-urlencoded') === true;
  return signed ?? target ?? (isForm ? 'sns' : 's3');
}

/** @param host the name of the host of `aws()` */
export function awsRequestOf(request: HttpRequest, host: string): AwsRequest {
  const service = serviceOf(request);
  if (service === 's3') {
    const { name, bucket, key } = s3RequestOf(request, host);
    return { ...awsOperationNamed(name), service, resource: bucket, key };
  }
  const fields = queryFieldsOf(request);
  const address = QUEUE_FIELD.exec(request.body)?.[1] ?? fields.get('TopicArn') ?? fields.get('Name') ?? '';
  const name = awsActionOf(request) ?? `${request.method} ${request.path}`;
  return { ...awsOperationNamed(name), service, resource: nameIn(address), key: '' };
}
