/** Reads what a client writes to an SMTP server (RFC 5321). The simulated TLS encrypts nothing, so this covers secure connections too. */

export interface Mail {
  readonly to: readonly string[];
  readonly subject: string;
  /** Empty without the header. */
  readonly messageId: string;
}

export const SMTP_GREETING = /^(?:EHLO|HELO) /i;
/** With this, the server takes the mail. */
export const END_OF_MAIL = '\r\n.\r\n';

const TRANSACTION = /^((?:RCPT TO:.*\r\n)+)DATA\r\n([\s\S]*?)\r\n\.\r\n/gim;
const ENCODED_WORD = /=\?[^?]+\?([BQ])\?([^?]*)\?=(?:\s+(?==\?))?/gi;

/** Undoes RFC 2047, so that an id in a subject is recognized. */
function decoded(header: string): string {
  const bytes = header.replace(ENCODED_WORD, (_word, encoding: string, text: string) =>
    encoding.toUpperCase() === 'B'
      ? Buffer.from(text, 'base64').toString('latin1')
      : text.replaceAll('_', ' ').replace(/=([\da-f]{2})/gi, (_escape, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
  );
  return Buffer.from(bytes, 'latin1').toString();
}

/** The complete mails among the bytes of a connection. Bodies are left out: their boundaries and line breaks hide generated values. */
export function mailsIn(bytes: Buffer): readonly Mail[] {
  const text = bytes.toString('latin1');
  if (!SMTP_GREETING.test(text)) return [];
  return [...text.matchAll(TRANSACTION)].map(([, recipients = '', content = '']) => {
    const head = (content.split('\r\n\r\n')[0] ?? '').replace(/\r\n(?=[ \t])/g, '');
    const header = (name: string): string => new RegExp(`^${name}:(.*)`, 'im').exec(head)?.[1]?.trim() ?? '';
    return {
      to: [...recipients.matchAll(/<(.*?)>/g)].map(([, address = '']) => decoded(address)),
      subject: decoded(header('subject')),
      messageId: header('message-id'),
    };
  });
}
