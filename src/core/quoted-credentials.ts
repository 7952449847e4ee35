/** Errors of clients quote their requests. This masks what is a credential by its form alone, so it needs no knowledge of the process. */
import { MASK } from './secrets/known-secrets.js';

const URL_REST = /:\/\/[^\s"<>]+/g;
/** A password may contain `@`, and `/` unless it looks like a port. */
const USER_INFO = /^:\/\/(?:[^/]*|[^/:[]*:(?!\d+\/)[^@]*)@/;
/** Any part of a path or a query may be a key, as in the URL of a webhook. Punctuation at the end belongs to the sentence. */
const AFTER_ORIGIN = /^(:\/\/[^/?#;]+[/?#;]).*[^.,:;')\]]/;
/** "Basic authentication" is no header. */
const AUTHORIZATION = /\b((?:Bearer|Basic) )(?![A-Z]?[a-z-]{1,15}\.?(?![\w+/=.~-]))[\w+/=.~-]{8,}/g;
/** In a connection string, a header or JSON. `password: ` begins the messages of schemas. */
const NAMED = /(\b(?:password|pwd)=|-api-key: )[^\s;&"']+|("[\w-]*(?:password|secret|api[_-]?key|access_?token)": ?")(?:[^"\\]|\\.)+/gi;

export const withoutQuotedCredentials = (text: string): string =>
  text
    .replace(URL_REST, (rest) => rest.replace(USER_INFO, `://${MASK}@`).replace(AFTER_ORIGIN, `$1${MASK}`))
    .replace(AUTHORIZATION, `$1${MASK}`)
    .replace(NAMED, `$1$2${MASK}`);
