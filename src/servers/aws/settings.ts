/** The operations of S3 that fauxqs lacks, and that have a plain response in a bucket without versions or permissions. */
import { unescape } from 'node:querystring';
import { queryOf, type HttpRequest } from '../../core/operations/request.js';
import type { Account } from './account.js';
import type { AwsError } from './errors.js';
import type { StoredObject } from './fauxqs.js';
import { compareKeys } from './listing.js';
import type { AwsRequest } from './request.js';

/** Everybody may do everything here, so these have nothing to change. */
const OF_PERMISSIONS = /^Put(?:Bucket(?:Acl|Cors|Encryption|OwnershipControls|Policy|PublicAccessBlock)|ObjectAcl)$/;
const OF_TAGS = /^(?:Get|Put|Delete)ObjectTagging$/;
const NO_SUCH_KEY: AwsError = { status: 404, code: 'NoSuchKey', message: 'The specified key does not exist.' };

const escaped = (text: string): string => text.replace(/[<>&"]/g, (character) => `&#${character.charCodeAt(0)};`);
const element = (name: string, content: string | number | boolean): string => `<${name}>${content}</${name}>`;

export const objectOf = ({ resource, key }: Pick<AwsRequest, 'resource' | 'key'>, { stores }: Account): StoredObject | undefined =>
  stores.s3Store.buckets.get(resource)?.get(unescape(key));

export function sourceOfCopy({ headers }: HttpRequest, account: Account): StoredObject | undefined {
  const [, resource, key] = /^\/?([^/]+)\/([^?]*)/.exec(headers.get('x-amz-copy-source')?.replace(/%2F/gi, '/') ?? '') ?? [];
  return resource === undefined || key === undefined ? undefined : objectOf({ resource, key }, account);
}

function handleTags(asked: AwsRequest, { body }: HttpRequest, account: Account): string | AwsError {
  const object = objectOf(asked, account);
  if (object === undefined) return NO_SUCH_KEY;
  if (asked.isRead) return element('Tagging', element('TagSet', object.tags ?? ''));
  object.tags = /<TagSet>(.*)<\/TagSet>/s.exec(body)?.[1];
  return '';
}

/** Each object has one version, with the id `null`. */
function listVersions({ resource }: AwsRequest, request: HttpRequest, { stores }: Account): string | undefined {
  const objects = stores.s3Store.buckets.get(resource);
  const query = queryOf(request);
  // A listing by directories stays refused.
  if (objects === undefined || query.has('delimiter')) return undefined;
  const isListed = ({ key }: StoredObject): boolean =>
    key.startsWith(query.get('prefix') ?? '') && compareKeys(key, query.get('key-marker') ?? '') > 0;
  const all = [...objects.values()].filter(isListed).sort((a, b) => compareKeys(a.key, b.key));
  const page = all.slice(0, Number(query.get('max-keys') ?? 1_000));
  const versions = page.map(({ key, lastModified, etag, body }) => {
    const fields = {
      Key: escaped(key),
      VersionId: 'null',
      IsLatest: true,
      LastModified: lastModified.toISOString(),
      ETag: escaped(etag),
      Size: body.length,
    };
    return element(
      'Version',
      Object.entries(fields)
        .map(([name, value]) => element(name, value))
        .join(''),
    );
  });
  const isTruncated = page.length > 0 && page.length < all.length;
  const next = isTruncated ? element('NextKeyMarker', escaped(page.at(-1)?.key ?? '')) : '';
  return element('ListVersionsResult', element('IsTruncated', isTruncated) + next + versions.join(''));
}

export const isOfTags = ({ name }: AwsRequest): boolean => OF_TAGS.test(name);

/** The body of its response, or its error. Undefined for all other operations. */
export function handleSetting(asked: AwsRequest, request: HttpRequest, account: Account): string | AwsError | undefined {
  const { service, name } = asked;
  if (service !== 's3') return undefined;
  if (name === 'GetBucketLocation') return element('LocationConstraint', account.region === 'us-east-1' ? '' : account.region);
  if (name === 'GetBucketVersioning') return element('VersioningConfiguration', '');
  if (name === 'ListObjectVersions') return listVersions(asked, request, account);
  if (isOfTags(asked)) return handleTags(asked, request, account);
  return OF_PERMISSIONS.test(name) ? '' : undefined;
}

/** Call it before fauxqs stores an object, which may replace the source of a copy. Call the result afterwards, to give the object its tags. */
export function taggerOf(asked: AwsRequest, request: HttpRequest, account: Account): (() => void) | undefined {
  if (asked.name !== 'PutObject' && asked.name !== 'CopyObject') return undefined;
  const { headers } = request;
  const keepsTags = asked.name === 'CopyObject' && headers.get('x-amz-tagging-directive') !== 'REPLACE';
  const given = [...new URLSearchParams(headers.get('x-amz-tagging'))];
  const own = given.map(([name, value]) => element('Tag', element('Key', escaped(name)) + element('Value', escaped(value))));
  const tags = keepsTags ? sourceOfCopy(request, account)?.tags : own.join('');
  return () => void Object.assign(objectOf(asked, account) ?? {}, { tags });
}
