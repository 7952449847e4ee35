/** mysqldump writes the bytes of binary columns into its strings as they are. Those strings become hexadecimal, so that the file is text. */
import { isUtf8 } from 'node:buffer';

/** The start of a string, a name or a comment, or the end of a statement. The server runs what is in a comment with `!`. */
const TOKEN = /['"`;#]|--\s|\/\*(?!M?!)/g;
const ENDS: Readonly<Record<string, string>> = { '#': '\n', '-': '\n', '/': '*/', '`': '`' };
const ESCAPES: Readonly<Record<string, string>> = { 0: '\0', b: '\b', n: '\n', r: '\r', t: '\t', Z: '\u001a', '%': '\\%', _: '\\_' };
const BINARY = /\b_binary\s*$/i;
const INSERT = /^(?:\s|--.*\n)*(?:insert|replace)\b/i;
const NAMES = /^\/\*!\d+ SET NAMES (\w+)/m;
/** These dumps do not mark binary strings. */
const WITHOUT_MARKS = /^(?:\/\*M!|-- (?:MariaDB dump|MySQL dump .*(?:MariaDB|Distrib 5\.)))/;
/** In these, the second byte of a character can be a backslash. */
const UNSAFE_CHARSET = /^(?:big5|cp932|gb18030|gbk|sjis)$/;
/** Enough for the header of a dump, and for the comments before a statement. */
const HEAD_LENGTH = 2_000;
const MARK_LENGTH = 20;

/** The position of the closing quote, or the length of the text. */
function endOfString(text: string, start: number): number {
  const quote = text[start];
  for (let at = start + 1; at < text.length; at++) {
    if (text[at] === '\\' || (text[at] === quote && text[at + 1] === quote)) at++;
    else if (text[at] === quote) return at;
  }
  return text.length;
}

function hexOf(content: string, quote: string): string {
  const escape = new RegExp(String.raw`\\([^])|${quote}${quote}`, 'g');
  const bytes = content.replace(escape, (_whole, character?: string) =>
    character === undefined ? quote : (ESCAPES[character] ?? character),
  );
  return `X'${Buffer.from(bytes, 'latin1').toString('hex')}'`;
}

/** Of the values without a mark that are not UTF-8. Undefined if the file does not tell, or an editor may have changed its encoding. */
function charsetOfRows(head: string): string | undefined {
  const declared = NAMES.exec(head)?.[1]?.toLowerCase();
  if (declared === undefined || UNSAFE_CHARSET.test(declared)) return undefined;
  if (!declared.startsWith('utf8')) return declared;
  return WITHOUT_MARKS.test(head) ? 'binary' : undefined;
}

export function withHexLiterals(bytes: Buffer): Buffer {
  const text = bytes.toString('latin1');
  const charset = charsetOfRows(text.slice(0, HEAD_LENGTH));
  const tokens = new RegExp(TOKEN);
  const parts: string[] = [];
  let copied = 0;
  let statement = 0;
  const introducerAt = (start: number): string | undefined => {
    if (BINARY.test(text.slice(Math.max(0, start - MARK_LENGTH), start))) return ' ';
    return charset !== undefined && INSERT.test(text.slice(statement, statement + HEAD_LENGTH)) ? ` _${charset} ` : undefined;
  };

  for (let token = tokens.exec(text); token !== null; token = tokens.exec(text)) {
    const start = token.index;
    const first = text.charAt(start);
    const ending = ENDS[first];
    if (first === ';') statement = start + 1;
    else if (ending !== undefined) {
      const end = text.indexOf(ending, start + 1);
      tokens.lastIndex = end === -1 ? text.length : end + ending.length;
    } else {
      const end = endOfString(text, start);
      tokens.lastIndex = end + 1;
      // A file that was cut must still fail.
      const introducer = end === text.length || isUtf8(bytes.subarray(start, end)) ? undefined : introducerAt(start);
      if (introducer === undefined) continue;
      parts.push(text.slice(copied, start), introducer, hexOf(text.slice(start + 1, end), first));
      copied = end + 1;
    }
  }
  return Buffer.from([...parts, text.slice(copied)].join(''), 'latin1');
}
