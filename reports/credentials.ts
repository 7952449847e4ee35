/** Masks credentials in what a report shows of requests, URLs and output. It knows them by their names, so it misses unusual ones. */

export const MASK = '***';

const NAME = String.raw`[\w.-]{0,30}(?:authorization|cookie|password|passwd|secret|(?<!(?:fencing|page|lock|lease)[_-]?)token|api[_-]?key|access[_-]?key|signature|credential|session[_-]?id)[\w-]{0,30}`;
const SECRET_NAME = new RegExp(`^${NAME}$`, 'i');
/** A counter that is called `token`, as a fencing token is, explains failures and is no secret. */
const NO_COUNTER = String.raw`(?:(?<=passw(?:or)?d\W{1,6})|(?!\d{1,6}\b(?![-.:|+/]\w)))`;
/** With the white space of formatted JSON, which may be escaped. */
const COLON = String.raw` {0,40}:(?:\s|\\[nrt]){0,40}`;
const PLACES: readonly RegExp[] = [
  // A password may contain `@`: the last one before the path ends it.
  /(\/\/[^\s/:@]*:)(?:[^\s/"]+|[^\s/@]+)(?=@)/g,
  // A long body may be cut before the `@`.
  /(\/\/[^\s/:@"]*:)(?!\d*\.\.\.)[^\s/@"]+(?=\.\.\.)/g,
  new RegExp(String.raw`((?:[?&# {\[]|%5B)(?:${NAME})(?:\]|%5D)?=|[?&](?:key|sig|auth)=)${NO_COUNTER}[^\s&"\\]+`, 'gi'),
  // A string with escapes. JSON within a string has the next form.
  new RegExp(String.raw`("${NAME}"${COLON}"|[ {]${NAME}=")${NO_COUNTER}(?:[^"\\]|\\.)+`, 'gi'),
  new RegExp(String.raw`("${NAME}\\?"${COLON})${NO_COUNTER}(?:\d+|\[[^\]]*\]?)`, 'gi'),
  new RegExp(String.raw`("${NAME}\\?"${COLON}\\?")${NO_COUNTER}[^"\\]+`, 'gi'),
  // A field of a multipart form, up to the boundary. Its line breaks may be escaped or have become spaces.
  new RegExp(String.raw`(; name=\\*"${NAME}\\*"(?:\s|\\+[rn])+)${NO_COUNTER}(?![\s-])(?:(?! --)[^\r\n\\"])+`, 'gi'),
  /(\b(?:Bearer|Basic) )[\w+/=.~-]{8,}/g,
  // The body of a Redis command.
  /((?:^|command of \S+: |"body":"|body=")(?:hello \d )?auth )[^"]+/gi,
];

export const isSecretName = (name: string): boolean => SECRET_NAME.test(name);

export const masked = (text: string): string => PLACES.reduce((rest, place) => rest.replace(place, `$1${MASK}`), text);
