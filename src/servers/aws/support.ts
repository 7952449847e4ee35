/** Which requests `aws()` serves. fauxqs would take most other operations of S3 for a plain one, and store a list of tags as the object. */
import { queryFieldsOf } from '../../core/operations/aws.js';
import { type HttpRequest, queryOf } from '../../core/operations/request.js';
import type { AwsRequest } from './request.js';

const SERVICES: readonly string[] = ['s3', 'sqs', 'sns', 'sts'];
const OF_S3: readonly string[] = `ListBuckets CreateBucket HeadBucket DeleteBucket ListObjects ListObjectsV2 PutObject PostObject CopyObject
  RenameObject GetObject HeadObject GetObjectAttributes DeleteObject DeleteObjects CreateMultipartUpload UploadPart UploadPartCopy
  CompleteMultipartUpload AbortMultipartUpload PutBucketLifecycle GetBucketLifecycle DeleteBucketLifecycle PutBucketNotification
  GetBucketNotification OptionsBucket OptionsObject`.split(/\s+/);
/** Subscribers that would be a part of the system under test. */
const PUSHED_TO: readonly string[] = ['http', 'https', 'lambda'];

/** What it cannot serve in a request, as far as that is known before fauxqs gets it. */
export function unsupportedIn({ service, name }: AwsRequest, request: HttpRequest): string | undefined {
  if (!SERVICES.includes(service)) return `the service ${service}`;
  if (service === 'sqs' && !request.headers.has('x-amz-target')) return 'SQS in the Query protocol of older SDKs';
  if (service === 's3' && !OF_S3.includes(name)) return `${name} of S3`;
  if (service === 's3' && (queryOf(request).get('versionId') ?? 'null') !== 'null') return 'versions of objects';
  if (name === 'CreateMultipartUpload' && request.headers.has('x-amz-tagging')) return 'tags in CreateMultipartUpload';
  const protocol = name === 'Subscribe' ? queryFieldsOf(request).get('Protocol') : null;
  return protocol !== null && PUSHED_TO.includes(protocol) ? `a subscription with the protocol ${protocol}` : undefined;
}

export function remedyFor({ service }: AwsRequest): string {
  if (SERVICES.includes(service)) return "replace the module that uses it with the option 'modules'";
  return `start a fake of it as another host, and give the program its URL in AWS_ENDPOINT_URL_${service.toUpperCase().replaceAll('-', '_')}`;
}

/** Whether it has a presigned URL whose time is over. */
export function hasExpired(request: HttpRequest): boolean {
  const query = queryOf(request);
  const signedAt = query.get('X-Amz-Date')?.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:') ?? '';
  return query.has('X-Amz-Expires') && Date.parse(signedAt) + Number(query.get('X-Amz-Expires')) * 1_000 < Date.now();
}
