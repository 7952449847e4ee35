/** One connection to a mail server that accepts every login and every mail (RFC 5321, and RFC 4954 for AUTH). */

/** A mail that `smtp()` has accepted. */
export interface ReceivedMail {
  /** The addresses of the envelope, which include those of Bcc. */
  readonly from: string;
  readonly to: readonly string[];
  /** The headers and the body, as they were sent. */
  readonly raw: string;
}

const OK = '250 OK';
const LOGGED_IN = '235 Accepted';
const OUT_OF_ORDER = '503 Bad sequence of commands';
const EXTENSIONS = ['250-smtp', '250-8BITMIME', '250-SMTPUTF8', '250 AUTH PLAIN LOGIN'].join('\r\n');
/** "Username:" and "Password:", in Base64. */
const LOGIN_PROMPTS = ['334 VXNlcm5hbWU6', '334 UGFzc3dvcmQ6'];

export const GREETING = '220 smtp ESMTP';
export const FAREWELL = '221 Bye';

const addressIn = (line: string): string => /<(.*?)>/.exec(line)?.[1] ?? '';

export class SmtpSession {
  readonly #accept: (mail: ReceivedMail) => void;
  #from: string | undefined;
  #to: string[] = [];
  /** Undefined unless the client is sending a mail. */
  #content: string[] | undefined;
  /** The replies to the next lines, which are credentials. */
  #login: string[] = [];

  constructor(accept: (mail: ReceivedMail) => void) {
    this.#accept = accept;
  }

  /** Undefined for a line that gets no reply. */
  replyTo(line: string): string | undefined {
    if (this.#content !== undefined) return this.#readContent(this.#content, line);
    return this.#login.shift() ?? this.#run(line);
  }

  #run(line: string): string {
    const [command = '', mechanism = '', credentials] = line.toUpperCase().split(' ');
    switch (command) {
      case 'EHLO':
        this.#reset();
        return EXTENSIONS;
      case 'HELO':
      case 'RSET':
        this.#reset();
        return OK;
      case 'NOOP':
        return OK;
      case 'STARTTLS':
        // The simulated TLS encrypts nothing.
        return '220 Ready';
      case 'AUTH': {
        const prompts = mechanism === 'LOGIN' ? LOGIN_PROMPTS : ['334 '];
        this.#login = [...prompts.slice(credentials === undefined ? 0 : 1), LOGGED_IN];
        return this.#login.shift() ?? LOGGED_IN;
      }
      case 'MAIL':
        this.#reset();
        this.#from = addressIn(line);
        return OK;
      case 'RCPT':
        if (this.#from === undefined) return OUT_OF_ORDER;
        this.#to.push(addressIn(line));
        return OK;
      case 'DATA':
        if (this.#to.length === 0) return OUT_OF_ORDER;
        this.#content = [];
        return '354 End with a line that has only a dot';
      case 'QUIT':
        return FAREWELL;
      default:
        return '502 Command not implemented';
    }
  }

  #readContent(content: string[], line: string): string | undefined {
    if (line !== '.') return void content.push(line.replace(/^\./, ''));
    this.#accept({ from: this.#from ?? '', to: this.#to, raw: content.map((one) => `${one}\r\n`).join('') });
    this.#reset();
    return OK;
  }

  #reset(): void {
    this.#from = undefined;
    this.#to = [];
    this.#content = undefined;
  }
}
