/** A fake mail server. Tests of a service usually mock its mailer, and a simulated service needs a host to send to. */
import net from 'node:net';
import type { HostHandle } from '../../core/hosts.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { currentProcess } from '../../node/process/current-process.js';
import type { ServerProgram } from '../../simulation-api/sim.js';
import { FAREWELL, GREETING, type ReceivedMail, SmtpSession } from './session.js';

/** Those of SMTP, of submission with and without TLS, and of the usual servers for development. */
const PORTS = [25, 465, 587, 1_025, 2_525];
const PORT_MAX = 65_535;

/** The options of `smtp()`. */
export interface SmtpOptions {
  /** By default, it listens on 25, 465, 587, 1025 and 2525. */
  readonly port?: number;
}

/** What the host of `smtp()` has besides the usual methods. */
export interface SmtpMethods {
  /** The mails that it has accepted, oldest first. A restart keeps them. */
  mails(): readonly ReceivedMail[];
}

const OPTIONS: OptionNames<SmtpOptions> = { port: true };

function serve(socket: net.Socket, accept: (mail: ReceivedMail) => void): void {
  const session = new SmtpSession(accept);
  let rest = '';
  socket.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\r\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const reply = session.replyTo(line);
      if (reply === FAREWELL) return void socket.end(`${reply}\r\n`);
      if (reply !== undefined) socket.write(`${reply}\r\n`);
    }
  });
  // A connection that broke is closed, and its mail is not accepted.
  socket.on('error', () => undefined);
  socket.write(`${GREETING}\r\n`);
}

/**
 * A program for a host that accepts every login and every mail over SMTP. Throws UsageError for a wrong option.
 * @example
 * const mail = sim.host('mail', smtp());
 * await sim.eventually('a mail arrives', () => mail.mails().length > 0, { withinMs: 60_000 });
 */
export function smtp(options: SmtpOptions = {}): ServerProgram<SmtpMethods> {
  checkOptions('smtp()', options, OPTIONS);
  const { port } = options;
  if (port !== undefined && !(Number.isInteger(port) && port > 0 && port <= PORT_MAX))
    throw new UsageError(`smtp(): port must be a whole number from 1 to ${PORT_MAX}, not ${String(port)}`);
  const mailsByHost = new Map<string, ReceivedMail[]>();

  const program = (): Promise<void> => {
    const mails = mailsByHost.get(currentProcess('smtp()').node);
    for (const one of port === undefined ? PORTS : [port])
      net.createServer((socket) => serve(socket, (mail) => void mails?.push(mail))).listen(one);
    return Promise.resolve();
  };
  const methodsOf = ({ name }: HostHandle<unknown>): SmtpMethods => {
    const mails: ReceivedMail[] = [];
    mailsByHost.set(name, mails);
    return { mails: () => [...mails] };
  };
  return Object.assign(program, { methodsOf });
}
