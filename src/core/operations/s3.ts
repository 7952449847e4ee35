/** Reads a request of S3, whose operation follows from its method, from whether it names an object, and from a parameter such as `?uploads`. */
import { type HttpRequest, queryOf } from './request.js';

export interface S3Request {
  readonly name: string;
  /** Empty in a request for all buckets. */
  readonly bucket: string;
  /** As in the path, with its escapes. Empty in a request for a bucket. */
  readonly key: string;
}

const SIGNED = /(?:\/|%2F)s3(?:\/|%2F)aws4_request/;
/** What precedes the name of the endpoint is a bucket. */
const BUCKET_IN_AWS_HOST = /^(.+)\.s3[.-](?:[\w.-]+\.)?amazonaws\.com$/;
const CLEAR_HOST = /^(?:[^.]*|[\d.]+|.*\.amazonaws\.com)$/;
/** Parameters that select a part of a bucket or an object, such as `GetBucketPolicy` or `PutObjectTagging`. */
const SUBRESOURCES: readonly string[] =
  `accelerate acl analytics attributes cors encryption intelligent-tiering inventory legal-hold lifecycle
  location logging metrics notification object-lock ownershipControls policy policyStatus publicAccessBlock replication requestPayment restore
  retention select tagging torrent versioning versions website`.split(/\s+/);

/** By the method and the parameter that selects the operation. */
const SELECTED: ReadonlyMap<string, string> = new Map([
  ['POST uploads', 'CreateMultipartUpload'],
  ['PUT uploadId', 'UploadPart'],
  ['POST uploadId', 'CompleteMultipartUpload'],
  ['DELETE uploadId', 'AbortMultipartUpload'],
  ['GET uploadId', 'ListParts'],
  ['PUT renameObject', 'RenameObject'],
  ['GET uploads', 'ListMultipartUploads'],
  ['GET versions', 'ListObjectVersions'],
  ['GET list-type', 'ListObjectsV2'],
  ['POST delete', 'DeleteObjects'],
]);
const OF_BUCKET: Readonly<Record<string, string>> = { PUT: 'CreateBucket', GET: 'ListObjects', POST: 'PostObject' };
const COPIES: Readonly<Record<string, string>> = { PutObject: 'CopyObject', UploadPart: 'UploadPartCopy' };

export const isSignedForS3 = ({ headers, path }: HttpRequest): boolean => SIGNED.test(headers.get('authorization') ?? path);

const capitalized = (words: string): string => words.replace(/(?:^|-)(\w)/g, (_match, first: string) => first.toUpperCase());

const hostOf = ({ headers }: HttpRequest): string => (headers.get('host') ?? '').toLowerCase().replace(/:\d+$/, '');

/** The SDK for JavaScript names some operations in `x-id`. */
function nameInQuery(request: HttpRequest): string | undefined {
  const query = queryOf(request);
  const selected = [...query.keys()].flatMap((parameter) => SELECTED.get(`${request.method} ${parameter}`) ?? []);
  return query.get('x-id') ?? selected[0];
}

function nameOfResource(request: HttpRequest, bucket: string, key: string): string {
  if (bucket === '') return 'ListBuckets';
  const query = queryOf(request);
  const subresource = SUBRESOURCES.find((parameter) => query.has(parameter));
  const irregular = key === '' && subresource === undefined ? OF_BUCKET[request.method] : undefined;
  return irregular ?? `${capitalized(request.method.toLowerCase())}${key === '' ? 'Bucket' : 'Object'}${capitalized(subresource ?? '')}`;
}

/** @param endpoint the name of the server, if it is not one of AWS */
export function s3RequestOf(request: HttpRequest, endpoint?: string): S3Request {
  const host = hostOf(request);
  const isBelowEndpoint = endpoint !== undefined && host.endsWith(`.${endpoint.toLowerCase()}`);
  const inHost = BUCKET_IN_AWS_HOST.exec(host)?.[1] ?? (isBelowEndpoint ? host.slice(0, -endpoint.length - 1) : undefined);
  const path = `${inHost === undefined ? '' : `/${inHost}`}${request.path.replace(/\?.*/s, '')}`;
  const [, bucket = '', key = ''] = /^\/([^/]*)\/?(.*)$/s.exec(path) ?? [];
  const name = nameInQuery(request) ?? nameOfResource(request, bucket, key);
  return { name: request.headers.has('x-amz-copy-source') ? (COPIES[name] ?? name) : name, bucket, key };
}

/** Undefined if it depends on whether the host begins with a bucket, which only its server knows. */
export function s3OperationNameOf(request: HttpRequest): string | undefined {
  const isClear = CLEAR_HOST.test(hostOf(request)) || nameInQuery(request) !== undefined;
  return isClear ? s3RequestOf(request).name : undefined;
}
