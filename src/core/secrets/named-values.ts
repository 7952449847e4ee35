/** Finds the credentials in a variable, a header or a field. They are masked wherever they occur, so an ordinary word must never count as one. */

const LENGTH_MIN = 8;
/** From this length, a value that is only called a key, or is any cookie, counts as a credential. */
const LONG = 16;
/** These two match names in lower case, with `_` between words. */
const SECRET_NAME =
  /passw(?:or)?d|passphrase|secret(?!ar)|credential|authorization|(?:api|access|private|signing|encryption)_?key|token(?!i)|_pwd$|(?:^|_)(?:pass|pw|pat|auth|jwt|salt|sig|signature|sid|session)$|sess(?:ion)?_?id/;
export const DESCRIBES_ONE =
  /_(?:file|path|dir|ur[il]|endpoint|host|name|header|prefix|type|ttl|issuer|audience|algorithm|table)$|(?:fencing|page|lock|lease|idempotency|cache|public|partition|routing)_?(?:token|key)/;
/** Such as `postgres`, `changeme`, a timeout, or the path of a file. */
const ORDINARY = /^(?:[A-Za-z][a-z]{0,10}|\d{1,11}|(?:\.{1,2}|~|\/[a-z]+)\/.*)$/;
export const USER_INFO = /:\/\/([^\s/:@]*)(?::([^\s/]*))?@/g;
/** In a query, a connection string or a command line. */
export const ASSIGNMENT = /(?:^|[?&;\s])([\w.-]+)=([^&;\s]+)/g;

function decoded(text: string, decode: (text: string) => string): string {
  try {
    return decode(text);
  } catch {
    return text;
  }
}

export const withDecoded = (text: string): readonly string[] => [text, decoded(text, decodeURIComponent)];

export const wordsOf = (name: string): string => name.replace(/(?<=[a-z])(?=[A-Z])|\W+/g, '_').toLowerCase();

function isSecret(name: string, value: string): boolean {
  const words = wordsOf(name);
  if (DESCRIBES_ONE.test(words)) return false;
  if (SECRET_NAME.test(words)) return true;
  return /_keys?(?:_|$)/.test(words) ? value.length >= LONG || /[A-Z\d]/.test(value) : words === 'key' && value.length >= LONG;
}

function withoutScheme(value: string): readonly string[] {
  const [, scheme = '', token = value] = /^(Bearer|Basic|Token|Bot|Api-?Key) +(\S+)$/i.exec(value) ?? [];
  if (scheme.toLowerCase() !== 'basic') return [token];
  const [user = '', ...rest] = decoded(token, atob).split(':');
  return [token, rest.join(':') || user];
}

function inUrls(name: string, value: string): readonly string[] {
  // A long user name without a password is a token, as in the URLs of Sentry and GitHub.
  const passwords = [...value.matchAll(USER_INFO)].map(([, user = '', password]) => password ?? (user.length >= LONG ? user : ''));
  const webhookToken = /hook/i.test(name) ? /^https?:\/\/.*\/(\w[\w-]{19,})$/.exec(value)?.[1] : undefined;
  return [...passwords, webhookToken ?? ''].flatMap(withDecoded);
}

function inAssignments(name: string, value: string): readonly string[] {
  const isCookie = /cookie$/i.test(name);
  return [...value.matchAll(ASSIGNMENT)].flatMap(([, field = '', text = '']) =>
    isSecret(field, text) || (isCookie && text.length >= LONG) ? withDecoded(text) : [],
  );
}

function inJson(value: string): readonly string[] {
  if (!/^[[{]/.test(value)) return [];
  const found: string[] = [];
  try {
    JSON.parse(value, (field, inner: unknown) => typeof inner === 'string' && found.push(...credentialsIn(field, inner)));
  } catch {
    // It only begins like JSON.
  }
  return found;
}

/** Saved cases refer to a credential by its position in the result. */
export function credentialsIn(name: string, given: string): readonly string[] {
  const value = given.trim();
  if (value.length < LENGTH_MIN) return [];
  const whole = isSecret(name, value) ? withoutScheme(value) : [];
  const all = new Set([...whole, ...inUrls(name, value), ...inAssignments(name, value), ...inJson(value)]);
  return [...all].filter((one) => one.length >= LENGTH_MIN && !ORDINARY.test(one));
}
