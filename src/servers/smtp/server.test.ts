import net from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { resultOf } from '../../node/fixtures/result-of.js';
import { smtp } from './server.js';

const converse = (lines: string[]) =>
  resultOf(async (sim) => {
    const mail = sim.host('mail', smtp());
    await mail.listening(587);
    const socket = net.connect(587, 'mail');
    socket.write([...lines, 'QUIT', ''].join('\r\n'));
    return { codes: (await text(socket)).match(/^\d+(?= )/gm).join(' '), mails: mail.mails() };
  });

test('it accepts a login and a mail', async () => {
  const envelope = ['MAIL FROM:<a@x> BODY=8BITMIME', 'RCPT TO:<b@x>', 'RCPT TO:<c@x>'];
  expect(await converse(['EHLO app', 'AUTH LOGIN', 'YQ==', 'Yg==', ...envelope, 'DATA', 'Subject: é', '', '..', 'QUIT', '.'])).toEqual({
    codes: '220 250 334 334 235 250 250 250 354 250 221',
    mails: [{ from: 'a@x', to: ['b@x', 'c@x'], raw: 'Subject: é\r\n\r\n.\r\nQUIT\r\n' }],
  });
});

test('it refuses a mail without a recipient, and a command that it does not know', async () => {
  expect(await converse(['HELO app', 'AUTH PLAIN AGEAYg==', 'MAIL FROM:<a@x>', 'RCPT TO:<b@x>', 'RSET', 'DATA', 'BDAT 1'])).toEqual({
    codes: '220 250 235 250 250 250 503 502 221',
    mails: [],
  });
});

test('a wrong port is refused', () => expect(() => smtp({ port: 0 })).toThrow(/port must be a whole number/));
