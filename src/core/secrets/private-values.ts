/**
 * The credentials of the real environment and of files that Git ignores. Those are rarely made up, so they count even if they are short, or
 * lie in the path of a URL.
 */
import { ASSIGNMENT, credentialsIn, DESCRIBES_ONE, USER_INFO, withDecoded, wordsOf } from './named-values.js';

/** A shorter one would mask counts and ordinary words. */
const LENGTH_MIN = 4;
/** The last word of the name says what the value is. `PWD` alone is the working directory. */
const CREDENTIAL_NAME = /(?:passw(?:or)?d|passphrase|secret|token|(?:api|access|secret|private)_?key|_pwd|(?:^|_)(?:pass|pw|pin))$/;
/** Defaults and placeholders are no secret, and are also the names of hosts, users and databases. */
const PUBLIC =
  /^(?:true|false|null|none|undefined|password|passwd|pass|secret|token|changeme|example|dummy|default|local|test|testing|admin|root|user|guest|postgres|mysql|mongo|mongodb|redis|minio|minioadmin|rabbitmq|\*+|\$\{.*\}|<.*>|(?:\.{0,2}|~)\/.*)$/i;
const URL_PATH = /[a-z]:\/\/[^\s/?#]+([^\s?#]*)/gi;
const KEY_LENGTH_MIN = 8;
/** Names such as `orders-v2` and `oauth2callback` change between letters, digits and cases less often. */
const KEY_CHANGES_MIN = 3;
const CHANGE = /\d(?=[a-zA-Z])|[a-zA-Z](?=\d)|[A-Z](?=[A-Z][a-z])|[a-z](?=[A-Z](?![a-z]{2}))/g;
/** CI systems have URLs with the hash of a commit, which reports must show. */
const COMMIT = /\/(?:commits?|tree|blob)\/[\da-f]+/g;

function isNamed(name: string): boolean {
  const words = wordsOf(name);
  return CREDENTIAL_NAME.test(words) && !DESCRIBES_ONE.test(words);
}

const keysInPaths = (value: string): readonly string[] =>
  [...value.matchAll(URL_PATH)]
    .flatMap(([, path = '']) => path.replace(COMMIT, '').split(/[/:.;=]/))
    .filter((part) => part.length >= KEY_LENGTH_MIN && (part.match(CHANGE)?.length ?? 0) >= KEY_CHANGES_MIN);

/** Saved cases refer to a credential by its position in the result. */
export function privateCredentialsIn(name: string, given: string): readonly string[] {
  const value = given.trim();
  const passwords = [
    ...(isNamed(name) ? [value] : []),
    ...[...value.matchAll(USER_INFO)].flatMap(([, , password = '']) => withDecoded(password)),
    ...[...value.matchAll(ASSIGNMENT)].flatMap(([, field = '', text = '']) => (isNamed(field) ? withDecoded(text) : [])),
  ];
  const usual = credentialsIn(name, value);
  // A value with a scheme, such as `Bearer`, has its credential among the usual ones.
  const others = passwords.filter((one) => one.length >= LENGTH_MIN && !PUBLIC.test(one) && !usual.some((known) => one.includes(known)));
  return [...new Set([...usual, ...others, ...keysInPaths(value)])];
}
