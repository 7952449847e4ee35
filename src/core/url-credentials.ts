/** Errors of clients quote the URL of their request. Any value of its query may be a key, whatever its name is. */
import { MASK } from './secrets/known-secrets.js';

const URL_REST = /:\/\/[^\s"<>]+/g;
/** A password may contain `@`: the last one before the path ends it. */
const USER_INFO = /^:\/\/[^/]*@/;
const QUERY_VALUE = /([?&;][^=?&;#]+=)[^&;#']+/g;

/** Masks the user, the password and the values of the query in each URL. */
export const withoutUrlCredentials = (text: string): string =>
  text.replace(URL_REST, (rest) => rest.replace(USER_INFO, `://${MASK}@`).replace(QUERY_VALUE, `$1${MASK}`));
